import { setTimeout as delay } from 'node:timers/promises';

import type { VolumePlacementView, VolumeSetView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { retryWhileNoLeader } from '../../connection/retry.ts';
import { languageHeader } from '../../terminal/locale.ts';
import type { WaitFlags } from '../../wait/flags.ts';
import { followTransfers } from './follow.ts';

const POLL_MS = 250;
/** The leader starts a switchover at once, if it can. */
const START_TIMEOUT_MS = 30_000;

/**
 * Follows the switchovers that the leader starts for these copies after their nodes were drained.
 * @throws SwarmError `failed_precondition` if one does not start or does not complete.
 */
export async function followSwitchovers(
  connection: Connection,
  copies: readonly VolumePlacementView[],
  flags: WaitFlags,
): Promise<void> {
  if (copies.length === 0 || flags.detach === true) {
    return;
  }
  const { client } = connection;
  const drained = new Map(copies.map(({ setId, nodeId }) => [setId, nodeId]));
  const isWaiting = ({ id, primary, transfer }: VolumeSetView): boolean =>
    transfer === undefined && primary !== undefined && drained.get(id) === primary.nodeId;
  const readWaiting = async (): Promise<VolumeSetView[]> => {
    const read = () => client.call('listVolumeSets', { headers: languageHeader() });
    return (await retryWhileNoLeader(read)).items.filter(isWaiting);
  };
  const deadlineMs = performance.now() + START_TIMEOUT_MS;
  let waiting = await readWaiting();
  while (waiting.some((set) => failureOf(set) === undefined) && performance.now() < deadlineMs) {
    await delay(POLL_MS);
    waiting = await readWaiting();
  }
  // A switchover can complete between two polls, so it is looked up among all transfers, which are newest first.
  const { items } = await retryWhileNoLeader(() => client.call('listVolumeTransfers', {}));
  const started = [...drained.keys()]
    .filter((setId) => !waiting.some(({ id }) => id === setId))
    .flatMap((setId) => items.find(({ set }) => set?.id === setId) ?? []);
  await followTransfers(connection, started, flags);
  if (waiting.length > 0) {
    const lines = waiting.map(
      (set) => failureOf(set) ?? `The switchover of volume ${set.volumes.join(', ')} has not started.`,
    );
    throw new SwarmError('failed_precondition', [...lines, 'See "swarm volume standbys".'].join('\n'));
  }
}

const failureOf = ({ problems }: VolumeSetView): string | undefined =>
  problems.find(({ code }) => code === 'promotionFailed' || code === 'notConverted')?.why.headline;
