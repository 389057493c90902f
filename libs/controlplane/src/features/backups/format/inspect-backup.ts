import { setImmediate } from 'node:timers/promises';

import { runStepsInSlices } from '@skep/io/concurrency';
import { defined } from '@skep/kernel';
import { KINDS, Store, type ReadTx } from '@skep/store';

import { openBackup } from './backup-file.ts';

/** A summary of a backup that was decrypted and loaded. */
export interface BackupContents {
  readonly clusterId: string;
  readonly rev: number;
  readonly createdAtMs: number;
  /** The number of objects by kind. Kinds without objects are omitted. */
  readonly objects: Readonly<Record<string, number>>;
  readonly history?: Uint8Array;
}

/**
 * Verifies a backup by restoring it into a temporary store.
 * @throws SwarmError as {@link openBackup}, or the store's error if it cannot load the state.
 */
export async function inspectBackup(file: Uint8Array, passphrase: string): Promise<BackupContents> {
  const { header, data, history } = await openBackup(file, passphrase);
  const tx = await loadState(data, header.createdAtMs);
  const counts = KINDS.map((kind): [string, number] => [kind, tx.count(kind)]);
  return defined({
    clusterId: header.clusterId,
    rev: header.logIndex,
    createdAtMs: header.createdAtMs,
    objects: Object.fromEntries(counts.filter(([, count]) => count > 0)),
    history,
  });
}

/** The cluster state at the time of a backup. */
export interface SavedState {
  readonly state: ReadTx;
  readonly createdAtMs: number;
}

/** Throws like {@link inspectBackup}. */
export async function readSavedState(file: Uint8Array, passphrase: string): Promise<SavedState> {
  const { header, data } = await openBackup(file, passphrase);
  return { state: await loadState(data, header.createdAtMs), createdAtMs: header.createdAtMs };
}

async function loadState(data: Uint8Array, nowMs: number): Promise<ReadTx> {
  const store = new Store();
  await runStepsInSlices(store.restoreInSteps(data), 1, setImmediate);
  store.migrateAlone({ nowMs });
  return store.view();
}
