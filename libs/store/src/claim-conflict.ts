import { SwarmError } from '@skep/kernel';

import { KIND_TITLES, titleOf, type Kind } from './objects.ts';
import type { AnyObject } from './state.ts';

/** Builds the error for an object whose claim `holder` already owns. Uses Swarm's message where there is one. */
export function claimConflict(
  claim: string,
  claimant: { readonly kind: Kind; readonly object: AnyObject },
  holder: AnyObject | undefined,
): SwarmError {
  const [type, , detail = ''] = claim.split('/');
  const title = titleOf(claimant.kind, claimant.object);
  const holderName = holder === undefined ? '' : titleOf('service', holder as never);
  switch (type) {
    case 'name':
      return nameConflict(claimant.kind, title);
    case 'port':
      if (holder === undefined) {
        return new SwarmError(
          'invalid_argument',
          `port '${detail}' is already in use by a service of another project`,
        );
      }
      return new SwarmError(
        'invalid_argument',
        `port '${detail}' is already in use by service '${holderName}' (${holder.id}) as an ingress port`,
        { details: { port: Number(detail), serviceId: holder.id, serviceName: holderName } },
      );
    case 'ingress-network':
      return new SwarmError('already_exists', `ingress network (${holderName}) is already present`);
    case 'cluster':
      return new SwarmError('already_exists', 'the cluster object already exists');
    default:
      return new SwarmError(
        'version_conflict',
        `${KIND_TITLES[claimant.kind]} ${title} requires ${claim}, which is in use by ${holder?.id ?? 'another object'}`,
      );
  }
}

function nameConflict(kind: Kind, name: string): SwarmError {
  const messages: Partial<Record<Kind, string>> = {
    network: `network with name ${name} already exists`,
    secret: `secret ${name} already exists`,
    config: `config ${name} already exists`,
  };
  const general = `name conflicts with an existing object: ${KIND_TITLES[kind]} ${name} already exists`;
  return new SwarmError('name_conflict', messages[kind] ?? general, { details: { kind, name } });
}
