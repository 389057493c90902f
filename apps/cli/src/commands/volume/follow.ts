import { LINEARIZABLE, type ServiceView, type VolumeTransferView } from '@skep/contract';
import { SwarmError, formatBytes, formatDurationMs } from '@skep/kernel';
import { isTransferActive } from '@skep/model';
import { formatStateTime } from '@skep/reasons';

import type { Connection } from '../../connection/connection.ts';
import { ignoreNotFound } from '../../connection/errors.ts';
import { retryWhileNoLeader } from '../../connection/retry.ts';
import { note, print, shortId } from '../../terminal/output.ts';
import { ByteProgress } from '../../wait/byte-progress.ts';
import { waitForConvergence, timeoutMs, type WaitFlags } from '../../wait/flags.ts';
import { pollUntilDone } from '../../wait/poll.ts';

type Transfer = VolumeTransferView;

const PHASES: Readonly<Record<string, string>> = {
  stopping: 'stopping services',
  syncing: 'copying the last changes and verifying',
  switching: 'switching to the new copy',
};

export const transferNoun = ({ type, set }: Transfer): string =>
  set?.kind === 'convert' ? 'conversion' : (set?.kind ?? type);

/** Returns a title such as `move of data to h2`. */
export function transferTitle(transfer: Transfer): string {
  const { set, volumes, to } = transfer;
  return `${transferNoun(transfer)} of ${volumes.join(', ')} ${set?.kind === 'convert' ? 'on' : 'to'} ${to.node}`;
}

/**
 * Waits for transfers and then for their services, and prints the result. With `--detach` it prints their IDs instead.
 * @throws SwarmError `failed_precondition` when a transfer did not complete, or the error of a service that does not start.
 */
export async function followTransfers(
  connection: Connection,
  started: readonly Transfer[],
  flags: WaitFlags,
): Promise<void> {
  if (started.length === 0) {
    return;
  }
  if (flags.detach === true) {
    started.forEach(({ id }) => print(id));
    return;
  }
  const ended = await waitForTransfers(connection, started, flags);
  const completed = ended.filter(({ phase }) => phase === 'completed');
  const failures = ended.filter(({ phase }) => phase !== 'completed').map(failureText);
  completed.forEach((transfer) => print(resultText(transfer)));
  try {
    await waitForServices(
      connection,
      completed.flatMap(({ services }) => services),
      flags,
    );
  } catch (error) {
    failures.forEach(note);
    throw error;
  }
  for (const transfer of completed) {
    await printSummary(connection, transfer);
  }
  if (failures.length > 0) {
    throw new SwarmError('failed_precondition', failures.join('\n'));
  }
}

/** Shows progress until no transfer is active, and returns their final states. */
export async function waitForTransfers(
  { client }: Connection,
  started: readonly Transfer[],
  flags: WaitFlags,
): Promise<readonly Transfer[]> {
  const progress = new ByteProgress(flags.quiet !== true);
  const ids = started.map(({ id }) => shortId(id)).join(' ');
  let transfers = started;
  const refresh = async (transfer: Transfer, signal: AbortSignal): Promise<Transfer> => {
    if (!isTransferActive(transfer)) {
      return transfer;
    }
    const { item } = await client.call('getVolumeTransfer', { params: { transfer: transfer.id }, signal });
    // A leader may stop counting when the transfer ends, and the bindings have changed by then.
    const bytes = isTransferActive(item) ? item.bytes : Math.max(item.bytes, transfer.bytes);
    return { ...item, bytes, services: [...new Set([...transfer.services, ...item.services])] };
  };
  try {
    return await pollUntilDone({
      limitMs: timeoutMs(flags),
      detachHint: `The transfer continues.\n  Progress: swarm volume transfers\n  Cancel:   swarm volume cancel ${ids}`,
      onOutage: (error) => progress.showOutage(error),
      check: async (signal) => {
        transfers = await Promise.all(transfers.map((transfer) => refresh(transfer, signal)));
        const active = transfers.filter(isTransferActive);
        // Transfers of one node run one after another.
        const shown = active.find(({ phase, bytes }) => phase !== 'copying' || bytes > 0) ?? active[0];
        if (shown === undefined) {
          return transfers;
        }
        const position = `[${String(transfers.length - active.length + 1)}/${String(transfers.length)}] `;
        const phase = shown.isCancelRequested === true ? 'cancelling' : (PHASES[shown.phase] ?? shown.phase);
        const title = `${transfers.length > 1 ? position : ''}${transferTitle(shown)}: ${phase}`;
        progress.show({ title, bytes: shown.bytes, totalBytes: shown.totalBytes, retryReason: shown.error });
        return undefined;
      },
    });
  } finally {
    progress.line.clear();
  }
}

/** Waits until the named services run. Those that no longer exist are skipped. */
export async function waitForServices(
  connection: Connection,
  names: readonly string[],
  flags: WaitFlags,
): Promise<void> {
  const services: ServiceView[] = [];
  for (const service of flags.detach === true ? [] : new Set(names)) {
    const request = { params: { service }, headers: LINEARIZABLE };
    await retryWhileNoLeader(() => connection.client.call('getService', request)).then(
      (found) => services.push(found),
      ignoreNotFound,
    );
  }
  await waitForConvergence(connection, services, flags);
}

function failureText(transfer: Transfer): string {
  const outcome =
    transfer.phase === 'cancelled' ? 'was cancelled' : `failed: ${transfer.error ?? 'unknown error'}`;
  return `the ${transferTitle(transfer)} ${outcome}`;
}

function resultText({ volumes, backup, set, from, to, bytes, totalBytes = bytes }: Transfer): string {
  const subject = `Volume ${volumes.join(', ')}`;
  const size = totalBytes > 0 ? ` (${formatBytes(totalBytes)})` : '';
  const nodes = `${from === undefined ? '' : `from ${from.node} `}to ${to.node}`;
  switch (set?.kind) {
    case 'convert':
      return `${subject} on ${to.node} was converted for replication${size}.`;
    case 'switchover':
      return `${subject} switched over ${nodes} without loss.`;
    case 'failover':
      return `${subject} failed over ${nodes} with the state of ${formatStateTime(set.stateAtMs ?? 0)}. Later writes are not in it.`;
    case undefined:
      return backup === undefined
        ? `${subject} was moved ${nodes}${size}.`
        : `${subject} was restored from ${backup} to ${to.node}${size}.`;
  }
}

async function printSummary(connection: Connection, transfer: Transfer): Promise<void> {
  const { type, set, from, to, volumes, services } = transfer;
  const downtimeMs = await downtimeOf(connection, transfer);
  if (downtimeMs !== undefined) {
    print(`Downtime of ${services.join(', ')}: ${formatDurationMs(downtimeMs)}.`);
  }
  if (from === undefined || from.nodeId === to.nodeId) {
    return;
  }
  if (set?.kind === 'failover') {
    print(
      `Once ${from.node} is available, it keeps any later writes in a separate volume, and becomes a standby.`,
    );
  } else if (set === undefined) {
    const what = type === 'move' ? 'The source copy stays on' : 'The replaced copy is still recorded on';
    const node = from.node === to.node ? from.nodeId : from.node;
    print(`${what} ${from.node}. To remove it: swarm volume rm ${volumes.join(' ')} --node ${node}`);
  }
}

/**
 * Returns the time from the stop of the tasks to the start of the last new one, or undefined if no service was stopped.
 */
async function downtimeOf({ client }: Connection, transfer: Transfer): Promise<number | undefined> {
  const { type, set, from, to, services, stoppedAtMs, endedAtMs = 0 } = transfer;
  const wasLost = set?.kind === 'failover' || (type === 'restore' && from !== undefined);
  if (stoppedAtMs === undefined || services.length === 0 || wasLost) {
    return undefined;
  }
  const tasks = await client.call('listTasks', { query: { node: [to.nodeId], state: ['running'] } }).then(
    ({ items }) => items,
    () => [],
  );
  const starts = tasks
    .filter(({ serviceName }) => services.includes(serviceName))
    .map(({ status }) => status.atMs);
  return starts.length === 0 ? undefined : Math.max(endedAtMs, stoppedAtMs, ...starts) - stoppedAtMs;
}
