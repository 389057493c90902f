import { resolvesWithin } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';
import type { ObservedVolume } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';

import type { ReadsState } from '../../consensus/state/state-access.ts';

const RESPONSE_MS = 8_000;
const WORKERS_MAX = 2;

export interface LocalDirectoryPorts extends ReadsState {
  readonly nodeId: string;
  /** Returns null if the node does not have the file. */
  find(nodeId: string): Promise<Pick<ObservedVolume, 'storage'> | null>;
}

/** `unknown`: a node whose response would decide it did not respond. */
export type DirectoryReach =
  | { readonly kind: 'shared' | 'unknown' }
  | { readonly kind: 'local'; readonly reason: string };

/** Finds out whether a file that the leader has just written would outlive the leader's host. */
export async function reachOf(ports: LocalDirectoryPorts): Promise<DirectoryReach> {
  const find = async (nodeId: string): Promise<Pick<ObservedVolume, 'storage'> | null | undefined> => {
    const found = ports.find(nodeId).catch(() => undefined);
    return (await resolvesWithin(found, RESPONSE_MS)) ? found : undefined;
  };
  const { managers, workers } = ports.view((tx) => witnesses(tx, ports.nodeId));
  const [own, ...others] = await Promise.all([ports.nodeId, ...managers, ...workers].map(find));
  const titles = (ids: readonly string[]): string =>
    ports.view((tx) => ids.map((id) => nodeTitle(tx, id)).join(', '));
  const lacking = managers.filter((_id, index) => others[index] === null);
  if (lacking.length > 0) {
    const reason = `its files on ${titles([ports.nodeId])} are not visible on ${titles(lacking)}`;
    return { kind: 'local', reason };
  }
  if (own?.storage === 'network' || others.some(Boolean)) {
    return { kind: 'shared' };
  }
  return own === undefined || others.includes(undefined)
    ? { kind: 'unknown' }
    : { kind: 'local', reason: `it is on a disk of ${titles([ports.nodeId])}` };
}

/** Any manager can become the leader. Without one, a worker can show that a file system of an unknown type is shared. */
function witnesses(tx: ReadTx, leaderId: string): { managers: string[]; workers: string[] } {
  const others = tx.list('node').filter(({ id }) => id !== leaderId);
  const managers = others.filter(({ spec }) => spec.role === 'manager').map(({ id }) => id);
  const ready = others.filter(({ status }) => status.state === 'ready').map(({ id }) => id);
  return { managers, workers: managers.length > 0 ? [] : ready.slice(0, WORKERS_MAX) };
}

/** Returns warnings. @throws SwarmError `failed_precondition` for a local directory. */
export function assertShared(path: string, reach: DirectoryReach): string[] {
  if (reach.kind === 'local') {
    throw new SwarmError(
      'failed_precondition',
      `directory ${path} is not shared storage: ${reach.reason}, so the backups would be lost with that host. Mount a network file system there on every manager, or use S3. If you copy the directory elsewhere yourself, allow a local directory in the console or with --allow-local`,
    );
  }
  return reach.kind === 'unknown'
    ? [`a node did not respond, so ${path} may not be shared storage; each backup checks that again`]
    : [];
}
