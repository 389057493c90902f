import { hasAutomaticFailover } from '@skep/model/task-lease';
import { setUnknownLeases } from '@skep/orchestrator';
import { Store, encodeEntry, toEntry } from '@skep/store';

/** Returns the state that a restore starts with. A real restore records the unknown leases in every cluster. */
export function restoredStore(backup: Uint8Array): Store {
  const store = new Store();
  store.restore(backup);
  const services = store.view().list('service');
  if (services.some(({ spec }) => hasAutomaticFailover(spec))) {
    const nowMs = store.view().cluster()?.updatedAtMs ?? 0;
    const planned = store.plan((tx) => setUnknownLeases(tx, true), { nowMs });
    store.apply(encodeEntry(toEntry(planned, { newId: () => 'restore' })), store.logIndex + 1);
  }
  return store;
}
