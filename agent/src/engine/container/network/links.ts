import { SwarmError } from '@skep/kernel';

import { parseLink, type Link } from '../../api/link.ts';
import type { HostsEntry, NetworkAttachment } from '../../api/network-provider.ts';
import { isAlive, type ContainerRecord } from '../../state/container-record.ts';
import type { ContainerStore } from '../../state/container-store.ts';
import { linkVariables } from './link-variables.ts';

/**
 * Validates the links of a new container. On the default bridge the target must exist. On user-defined networks a link
 * is only a DNS alias, so the target may be created later.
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
 * Resolves a container's links on the default bridge, which has no embedded DNS. A running container skips targets that
 * are gone.
 * @throws SwarmError as in Docker, if a target is not running when the container starts.
 */
function linkedContainers(containers: ContainerStore, record: ContainerRecord): readonly LinkedContainer[] {
  const onBridge = (record.config.network?.attachments ?? []).filter(({ network }) => network === 'bridge');
  return onBridge
    .flatMap(({ links = [] }) => links.map(parseLink))
    .flatMap(({ target, alias }) => {
      const other = containers.lookUp(target)?.record;
      const endpoint = other?.network?.prepared.interfaces.find(
        ({ networkName }) => networkName === 'bridge',
      );
      const address = endpoint?.ipv4Address?.split('/')[0];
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

export function linkedHosts(containers: ContainerStore, record: ContainerRecord): readonly HostsEntry[] {
  return linkedContainers(containers, record).map(({ address, alias, record: other }) => ({
    address,
    names: [...new Set([alias, other.effective.hostname, other.name])],
  }));
}

export function linkedEnvironment(containers: ContainerStore, record: ContainerRecord): readonly string[] {
  return linkedContainers(containers, record).flatMap(({ address, alias, record: other }) => {
    const { env, exposedPorts } = other.effective;
    return linkVariables({ alias, containerName: record.name, address, exposedPorts, env });
  });
}
