import { HostStatus, checkMessage } from '@skep/contract';

import type { Connection } from './connection.ts';

/** The host status from swarmd, with settings of the cluster. */
export interface HostInfo extends HostStatus {
  /** The host permissions of deployers, from a manager. Null if a manager of the previous release does not restrict them. */
  readonly deployerPermissions?: readonly string[] | null;
  /** Whether tasks start without their data when its node is unavailable. Only managers know it. */
  readonly volumeFailover?: boolean;
  /** The ports that an administrator has reserved. Only managers know them. */
  readonly reservedPorts?: readonly string[];
  /** Set while a restored cluster waits for its volumes. */
  readonly recovery?: { readonly sinceMs: number };
}

/** @throws SwarmError `data_loss`. */
export function toHostStatus(response: unknown): HostStatus {
  return checkMessage(HostStatus, response, 'response from swarmd');
}

/** Fetches the status of the local host. */
export async function hostInfo(connection: Connection): Promise<HostInfo> {
  return toHostStatus(await connection.local('GET', '/local/v1/info'));
}

/** Fetches the host status. On a manager, adds the cluster settings if they are available. */
export async function hostInfoWithCluster(connection: Connection): Promise<HostInfo> {
  const info = await hostInfo(connection);
  if (info.state !== 'active' || info.role !== 'manager') {
    return info;
  }
  try {
    const {
      deployerPermissions = null,
      volumeFailover = true,
      reservedPorts,
      recovery,
    } = await connection.client.call('getCluster', {
      signal: AbortSignal.timeout(CLUSTER_TIMEOUT_MS),
    });
    return {
      ...info,
      deployerPermissions,
      volumeFailover,
      ...(reservedPorts === undefined ? {} : { reservedPorts }),
      ...(recovery === undefined ? {} : { recovery }),
    };
  } catch {
    // The host status is still useful without the settings.
    return info;
  }
}

const CLUSTER_TIMEOUT_MS = 2000;
