import { SwarmError } from '@skep/kernel';

import { parseLink, type Link } from '../api/link.ts';
import type { HostsEntry, NetworkAttachment } from '../api/network-provider.ts';
import { isAlive, type ContainerRecord } from '../state/container-record.ts';
import type { ContainerStore } from '../state/container-store.ts';
import { linkVariables } from './link-variables.ts';

/**
 * Checks the links of a container that is made. On the default bridge a target must exist; on networks of the user's own
 * a link is a name, which is found once somebody has it.
 */
export function checkLinks(containers: ContainerStore, attachments: readonly NetworkAttachment[]): void {
  for (const { network, links = [] } of attachments) {
    for (const { target } of links.map(parseLink)) {
      if (network === 'bridge' && containers.lookUp(target) === undefined) {
        throw new SwarmError(
          'invalid_argument',
          `could not get container for ${target}: No such container: ${target}`,
        );
      }
    }
  }
}

interface LinkedContainer extends Link {
  readonly record: ContainerRecord;
  readonly address: string;
}

/**
 * What a container is linked to on the default bridge, where nobody answers names.
 * @throws SwarmError as Docker does when a container starts and a target does not run; to one that runs it may be gone.
 */
function linkedContainers(containers: ContainerStore, record: ContainerRecord): readonly LinkedContainer[] {
  const onBridge = (record.config.network?.attachments ?? []).filter(({ network }) => network === 'bridge');
  return onBridge
    .flatMap(({ links = [] }) => links.map(parseLink))
    .flatMap(({ target, alias }) => {
      const other = containers.lookUp(target)?.record;
      const place = other?.network?.prepared.interfaces.find(({ networkName }) => networkName === 'bridge');
      const address = place?.ipv4Address?.split('/')[0];
      if (other === undefined || address === undefined || !isAlive(other.state.status)) {
        if (isAlive(record.state.status)) {
          return [];
        }
        throw new SwarmError(
          'failed_precondition',
          `Cannot link to a non running container: /${target} AS /${record.name}/${alias}`,
          { details: { dockerStatus: 409 } },
        );
      }
      return [{ target, alias, record: other, address }];
    });
}

/** Lines of `/etc/hosts` for what a container is linked to, as of its start. */
export function linkedHosts(containers: ContainerStore, record: ContainerRecord): readonly HostsEntry[] {
  return linkedContainers(containers, record).map(({ address, alias, record: other }) => ({
    address,
    names: [...new Set([alias, other.effective.hostname, other.name])],
  }));
}

/** The variables by which a container finds what it is linked to, as of its start. */
export function linkedEnvironment(containers: ContainerStore, record: ContainerRecord): readonly string[] {
  return linkedContainers(containers, record).flatMap(({ address, alias, record: other }) => {
    const { env, exposedPorts } = other.effective;
    return linkVariables({ alias, containerName: record.name, address, exposedPorts, env });
  });
}
