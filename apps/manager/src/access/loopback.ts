import dns from 'node:dns/promises';

import { withTimeout } from '@skep/io/timers';
import { SwarmError, isLoopbackHost } from '@skep/kernel';
import { imagesOf, imageRepositoryOf, type ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { accessStatusOf, hostPermissionsOf } from './authorization.ts';
import { deployerPermissionsIn } from './grants.ts';
import type { Principal } from './principal.ts';

const LOOKUP_MS = 12_000;

/** Reports whether the user's current role may make managers and nodes connect to their loopback interface. */
export function mayReachLoopback(tx: ReadTx, principal: Principal, nowMs: number): boolean {
  if (tx.cluster()?.restrictLoopback !== true) {
    return true;
  }
  const status = accessStatusOf(tx, principal, nowMs);
  const role = 'grants' in status ? status.grants.clusterRole : undefined;
  return (
    role === 'admin' || (role === 'deployer' && hostPermissionsOf(tx, principal).includes('host.network'))
  );
}

/** `what` names the server, `path` its field in the request. */
export function loopbackDeniedError(tx: ReadTx, what: string, path: string): SwarmError {
  const permissions = [...new Set([...deployerPermissionsIn(tx), 'host.network'])].join();
  const message =
    `${what} is on the host's loopback interface, which requires the permission host.network: ask an administrator to make this change, ` +
    `or grant it to deployers with "swarm update --deployer-permissions ${permissions}"`;
  return new SwarmError('permission_denied', message, {
    fields: [{ path, code: 'host.right', message }],
    details: { reason: 'host.right' },
  });
}

const registryOf = (image: string): string => imageRepositoryOf(image).registry;

/** The registries of `images`, apart from Docker Hub and those that the service `current` uses already. */
export function unusedRegistries(images: readonly string[], current: ServiceSpec | undefined): string[] {
  const existing = current === undefined ? [] : imagesOf(current.task.container).map(registryOf);
  return images
    .map(registryOf)
    .filter((registry) => registry !== 'docker.io' && !existing.includes(registry));
}

/** The registries that `specs` name and that their services do not use already. */
export function addedRegistries(tx: ReadTx, specs: readonly ServiceSpec[]): string[] {
  const added = specs.flatMap(({ name, task }) =>
    unusedRegistries(imagesOf(task.container), tx.byName('service', name)?.spec),
  );
  return [...new Set(added)];
}

/**
 * Whether `host[:port]` is, or resolves to, a loopback address. A name that does not resolve is not: only nodes may know it.
 * @throws SwarmError `unavailable` if the lookup does not finish, since a slow name server must not skip the check.
 */
export async function isLoopbackRegistry(registry: string): Promise<boolean> {
  const host = registry.replace(/:\d+$/, '');
  if (isLoopbackHost(host)) {
    return true;
  }
  const found = await withTimeout(
    dns.lookup(host.replace(/^\[|\]$/g, ''), { all: true }).catch(() => []),
    LOOKUP_MS,
    `the DNS lookup of the registry ${host} timed out on the leader; try again`,
  );
  return found.some(({ address }) => isLoopbackHost(address));
}
