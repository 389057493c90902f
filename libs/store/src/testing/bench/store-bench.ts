import { benchOptions, type BenchFigure } from '@skep/kernel/testing';
import type { Service } from '@skep/model';

import { encodeEntry, toEntries } from '../../index.ts';
import { Store } from '../../store.ts';
import { aService, aTask } from '../objects.ts';

/**
 * Benchmarks the store with 100,000 tasks of 1,000 services: apply, list by service, snapshot, restore, and heap usage
 * per service and task.
 */
const flags = benchOptions() as {
  readonly json: boolean;
  readonly tasks: number;
  readonly scale: number;
};
const TASKS = Math.round(flags.tasks * flags.scale);
const TASKS_EACH = 100;
const SERVICES = Math.max(1, Math.ceil(TASKS / TASKS_EACH));

/** Measures CPU time, so that other load on the machine does not affect the result. */
function timed<T>(fn: () => T): { readonly value: T; readonly ms: number } {
  const start = process.cpuUsage();
  const value = fn();
  const { user, system } = process.cpuUsage(start);
  return { value, ms: (user + system) / 1000 };
}

const store = new Store();
let ids = 0;
let logIndex = 0;
const newId = (): string => `e${String((ids += 1))}`;

/** Returns the heap usage after a GC. Computes the digest first, as managers do regularly. */
function heap(): number {
  store.digest();
  globalThis.gc?.();
  return process.memoryUsage().heapUsed;
}

function entriesOf(fn: Parameters<Store['plan']>[0]): Uint8Array[] {
  return toEntries(store.plan(fn, { nowMs: 1 }), { newId }).map(encodeEntry);
}

function applyAll(entries: readonly Uint8Array[]): number {
  return timed(() => entries.forEach((bytes) => store.apply(bytes, (logIndex += 1)))).ms;
}

const idOf = (index: number): string => `service${String(index).padStart(18, '0')}`;

/** Returns a realistic service spec. */
function specOf(index: number): Service['spec'] {
  const name = `app-${String(index)}`;
  return {
    name,
    labels: { 'com.example.team': `team-${String(index % 20)}` },
    mode: { type: 'replicated', replicas: TASKS_EACH },
    task: {
      container: {
        image: `registry.example.com/shop/app:1.${String(index % 7)}@sha256:${'ab'.repeat(32)}`,
        env: ['PORT=80', `NAME=${name}`, 'LOG_LEVEL=info'],
        mounts: [{ type: 'volume', source: `data-${String(index)}`, target: '/data' }],
      },
    },
  };
}

const emptyBytes = heap();
applyAll(
  entriesOf((tx) => {
    for (let i = 0; i < SERVICES; i += 1) {
      tx.create('service', aService(idOf(i), { spec: specOf(i) }));
    }
  }),
);
const servicesBytes = heap() - emptyBytes;
const created = applyAll(
  entriesOf((tx) => {
    for (let i = 0; i < TASKS; i += 1) {
      const index = Math.floor(i / TASKS_EACH);
      const { name, task: spec } = specOf(index);
      const slot = (i % TASKS_EACH) + 1;
      const id = `task${String(i).padStart(21, '0')}`;
      tx.create('task', aTask(id, idOf(index), { slot, spec, serviceName: name }));
    }
  }),
);
const updated = applyAll(
  entriesOf((tx) => {
    for (const { id } of tx.list('task')) {
      tx.setTaskStatus(id, { state: 'running', atMs: 2, message: 'started' });
    }
  }),
);
const tasksBytes = heap() - emptyBytes - servicesBytes;
const list = timed(() => {
  for (let i = 0; i < 1000; i += 1) {
    store.view().tasksByService(idOf(i % SERVICES));
  }
});
const snapshot = timed(() => store.snapshot());
const restored = new Store();
const beforeRestore = heap();
const restore = timed(() => {
  restored.restore(snapshot.value);
});
restored.digest();
const restoredBytes = heap() - beforeRestore;
const table: BenchFigure[] = [
  {
    work: 'heap of a service in the store',
    unit: 'KB',
    value: servicesBytes / SERVICES / 1000,
  },
  { work: 'heap of a task in the store', unit: 'KB', value: tasksBytes / TASKS / 1000 },
];
process.stdout.write(
  `${JSON.stringify({
    table,
    services: SERVICES,
    tasks: TASKS,
    createPerSecond: Math.round((TASKS / created) * 1000),
    statusPerSecond: Math.round((TASKS / updated) * 1000),
    listByServiceMs: Number((list.ms / 1000).toFixed(4)),
    snapshotMs: Math.round(snapshot.ms),
    snapshotMiB: Math.round(snapshot.value.byteLength / 2 ** 20),
    restoreMs: Math.round(restore.ms),
    heapBytesPerService: Math.round(servicesBytes / SERVICES),
    heapBytesPerTask: Math.round(tasksBytes / TASKS),
    heapBytesPerTaskRestored: Math.round((restoredBytes - servicesBytes) / TASKS),
    heapMiB: Math.round(process.memoryUsage().heapUsed / 2 ** 20),
  })}\n`,
);
