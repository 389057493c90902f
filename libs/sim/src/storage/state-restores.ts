import { isTransferActive, type Volume, type VolumeTransfer } from '@skep/model';
import { beginRecovery } from '@skep/orchestrator/features/volumes/volume';
import type { ReadTx, WriteTx } from '@skep/store';

import type { Command } from '../swarm/requests.ts';
import { pickAt } from './storage-workload.ts';

interface SavedState {
  readonly copies: readonly Volume[];
  readonly transfers: readonly VolumeTransfer[];
}

const bindingsOf = (copies: readonly Volume[]): string[] =>
  copies.flatMap(({ name, users = [] }) =>
    users.map(({ service, slot }) => `${name}/${service}.${String(slot)}`),
  );

/** Returns the records of volumes and transfers to any earlier log entry, as `swarm restore` does. The disks keep their state. */
export class StateRestores {
  readonly #saved: SavedState[] = [];

  save(tx: ReadTx): void {
    this.#saved.push({
      copies: tx.list('volume'),
      transfers: tx.list('volumeTransfer').filter(isTransferActive),
    });
  }

  /** Services are not restored, so the state must have a binding for each slot that has one now. */
  command(share: number): Command {
    return (tx) => {
      const needed = bindingsOf(tx.list('volume'));
      const candidates = this.#saved.filter(({ copies }) => {
        const saved = new Set(bindingsOf(copies));
        return needed.every((binding) => saved.has(binding));
      });
      const state = pickAt(candidates, share);
      if (state !== undefined) {
        restore(tx, state);
      }
    };
  }
}

function restore(tx: WriteTx, { copies, transfers }: SavedState): void {
  for (const { id } of tx.list('volume').filter((copy) => !copies.some((each) => each.id === copy.id))) {
    tx.remove('volume', id);
  }
  for (const copy of copies) {
    const stored = tx.get('volume', copy.id);
    if (stored === undefined) {
      tx.create('volume', copy);
    } else {
      tx.update('volume', { ...copy, version: stored.version });
    }
  }
  for (const stored of tx
    .list('volumeTransfer')
    .filter((each) => isTransferActive(each) || transfers.some(({ id }) => id === each.id))) {
    const saved = transfers.find(({ id }) => id === stored.id) ?? { ...stored, phase: 'cancelled' };
    tx.update('volumeTransfer', { ...saved, version: stored.version });
  }
  beginRecovery(tx);
}
