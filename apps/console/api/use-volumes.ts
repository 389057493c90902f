'use client';

import { useEffect, useRef } from 'react';

import type { ResponseOf, VolumeTransferView } from '@skep/contract';

import { useRows } from '../live/live.tsx';
import { call } from './call.ts';
import { usePolling, type PollingResult } from './use-polling.ts';

export type Placements = PollingResult<ResponseOf<'listVolumePlacements'>>;
export type Transfers = PollingResult<ResponseOf<'listVolumeTransfers'>>;
export type VolumeSets = PollingResult<ResponseOf<'listVolumeSets'>>;

const IDLE_INTERVAL_MS = 10_000;
const ACTIVE_INTERVAL_MS = 1_000;
const LAG_INTERVAL_MS = 2_000;

export const isActive = ({ phase }: VolumeTransferView): boolean =>
  phase !== 'completed' && phase !== 'failed' && phase !== 'cancelled';

/** Calls `onChange` when `value` changes from one defined value to another. */
function useOnChange(value: string | undefined, onChange: () => void): void {
  const last = useRef(value);
  useEffect(() => {
    if (last.current !== undefined && value !== undefined && last.current !== value) {
      onChange();
    }
    last.current = value;
  }, [value, onChange]);
}

/** Polls the copies of all volumes, or of one volume, node or service. Reloads at once when a node goes down or returns. */
export function usePlacements({
  volume,
  node,
  service,
}: { volume?: string; node?: string; service?: string } = {}): Placements {
  const query = {
    ...(volume === undefined || volume === '' ? {} : { volume }),
    ...(node === undefined ? {} : { node }),
    ...(service === undefined ? {} : { service }),
  };
  const placements = usePolling(
    JSON.stringify(query),
    (signal) => call('listVolumePlacements', { query, signal }),
    IDLE_INTERVAL_MS,
  );
  const nodes = useRows('nodes');
  const states = nodes.map(({ status }) => status.state).join();
  useOnChange(nodes.length === 0 ? undefined : states, placements.reload);
  return placements;
}

/** Polls moves and restores, faster while one is active. Calls `onPhaseChange` when one starts, advances or ends. */
export function useTransfers(onPhaseChange: () => void): Transfers {
  const transfers: Transfers = usePolling(
    'transfers',
    (signal) => call('listVolumeTransfers', { signal }),
    (data) => (data?.items.some(isActive) === true ? ACTIVE_INTERVAL_MS : IDLE_INTERVAL_MS),
  );
  useOnChange(transfers.data?.items.map(({ id, phase }) => id + phase).join(), onPhaseChange);
  return transfers;
}

/** Polls the volume sets, or those of one volume. Calls `onChange` when a primary, a standby's state or a transfer changes. */
export function useVolumeSets(onChange: () => void, volume = ''): VolumeSets {
  const sets: VolumeSets = usePolling(
    `sets/${volume}`,
    (signal) => call('listVolumeSets', { query: volume === '' ? {} : { volume }, signal }),
    (data) => (data?.items.length === 0 ? IDLE_INTERVAL_MS : LAG_INTERVAL_MS),
  );
  const roles = sets.data?.items.map(({ primary, standbys, transfer }) => [
    primary?.nodeId,
    transfer?.id,
    standbys.map(({ nodeId, state }) => nodeId + state),
  ]);
  useOnChange(roles?.join(), onChange);
  return sets;
}
