import type { ObservedCondition } from '@skep/model';

import type { Connection } from './connection.ts';

/** What swarmd tells of its host. Outside of a cluster much is empty. */
export interface HostInfo {
  readonly version?: string;
  readonly hostname?: string;
  readonly state?: string;
  readonly role?: string;
  readonly nodeId?: string;
  readonly nodeAddr?: string;
  readonly error?: string;
  readonly conditions?: readonly ObservedCondition[];
  /** Whether the node has a session with the leader. Older versions do not report this and `networkProblems`. */
  readonly isConnected?: boolean;
  readonly networkProblems?: readonly string[];
  readonly managers?: readonly { readonly nodeId: string; readonly addr: string }[];
  /** What the cluster lets deployers do to the hosts, as a manager tells it; null where it was never set. */
  readonly deployerPermissions?: readonly string[] | null;
  /** The same under its name in 0.2.0, for scripts that read `swarm info --format`. */
  readonly deployerRights?: readonly string[] | null;
  /** Whether tasks start without their data when its node is unavailable. Only managers know it. */
  readonly volumeFailover?: boolean;
  /** Set while a restored cluster waits for its volumes. */
  readonly recovery?: { readonly sinceMs: number };
}

/** Asks swarmd of this host what it is. */
export async function hostInfo(connection: Connection): Promise<HostInfo> {
  return (await connection.local('GET', '/local/v1/info')) as HostInfo;
}

/** The same with what the cluster says, if this host is a manager and knows it. */
export async function hostInfoOfCluster(connection: Connection): Promise<HostInfo> {
  const info = await hostInfo(connection);
  if (info.state !== 'active' || info.role !== 'manager') {
    return info;
  }
  try {
    const {
      deployerPermissions = null,
      volumeFailover = true,
      recovery,
    } = await connection.client.call('getCluster', {
      signal: AbortSignal.timeout(ANSWER_MS),
    });
    return {
      ...info,
      deployerPermissions,
      deployerRights: deployerPermissions,
      volumeFailover,
      ...(recovery === undefined ? {} : { recovery }),
    };
  } catch {
    // What this host is can be told all the same.
    return info;
  }
}

const ANSWER_MS = 2000;
