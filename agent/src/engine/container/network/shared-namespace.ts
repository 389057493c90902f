import type { EngineContext } from '../../context/engine-context.ts';
import type { ContainerRecord } from '../../state/container-record.ts';
import type { ContainerPaths } from '../../state/engine-paths.ts';

/** Starts a namespace mode that names another container. */
export const CONTAINER_PREFIX = 'container:';

/** Returns the container that owns the network namespace, which is `record` unless it joins another one. */
function networkOwnerOf(context: EngineContext, record: ContainerRecord): ContainerRecord {
  const chain = new Set([record]);
  // Set iteration also visits the elements that are added during it.
  for (const each of chain) {
    const mode = each.config.network?.mode ?? '';
    const joined = mode.startsWith(CONTAINER_PREFIX)
      ? context.containers.lookUp(mode.slice(CONTAINER_PREFIX.length))
      : undefined;
    chain.add(joined?.record ?? each);
  }
  return [...chain].at(-1) ?? record;
}

/** Returns a container's paths with the `hosts` and `resolv.conf` of its network's owner. A VPN client edits them. */
export function pathsInUse(context: EngineContext, record: ContainerRecord): ContainerPaths {
  const { hosts, resolvConf } = context.paths.container(networkOwnerOf(context, record).id);
  return { ...context.paths.container(record.id), hosts, resolvConf };
}

/** Gives a container without a hostname that of its network's owner, because only that name is in `hosts`. */
export function withSharedHostname(context: EngineContext, record: ContainerRecord): ContainerRecord {
  const owner = networkOwnerOf(context, record);
  return owner === record || record.config.hostname
    ? record
    : { ...record, effective: { ...record.effective, hostname: owner.effective.hostname } };
}
