import type { Mount, ObservedVolume, ServiceSpec, TaskReason, VolumeTransfer } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { createService } from '../features/services/service.ts';
import { resolveTransfer } from '../features/volumes/volume-transfer.ts';
import { applyInventories } from '../storage/bindings/inventory.ts';
import { enterPhase, nextTransferStep } from '../storage/transfers/transfer-steps.ts';
import { FakeCluster } from './fake-cluster.ts';
import { aSpec } from './test-store.ts';

const NEXT = { copy: 'stopping', sync: 'switching', commit: 'completed' } as const;

export const mount = (source: string, changes: Partial<Mount> = {}): Mount => ({
  type: 'volume',
  source,
  target: `/mnt/${source.replaceAll(/\W/g, '')}`,
  ...changes,
});

export function withMounts(
  name: string,
  mounts: Mount[],
  changes: Partial<ServiceSpec> = {},
  constraints: string[] = [],
): ServiceSpec {
  return aSpec(name, {
    task: { container: { image: 'sample', mounts }, placement: { constraints } },
    ...changes,
  });
}

/** A cluster of the nodes `a`, `b` and `c`. */
export class VolumeCluster extends FakeCluster {
  constructor({ volumeFailover = false }: { readonly volumeFailover?: boolean } = {}) {
    super();
    ['a', 'b', 'c'].forEach((id) => this.addNode(id));
    this.configure({ volumeFailover });
  }

  /** Applies a change and waits for convergence. */
  change<T>(fn: (tx: WriteTx) => T): T {
    const value = this.run(fn);
    this.settle();
    return value;
  }

  deploy(...specs: readonly ServiceSpec[]): void {
    this.change((tx) => specs.map((spec) => createService(tx, spec, this)));
  }

  setNode(id: string, state: 'ready' | 'down' | 'drain'): void {
    this.change((tx) =>
      tx.patch('node', id, {
        spec: { role: 'worker', availability: state === 'drain' ? 'drain' : 'active' },
        status: { state: state === 'down' ? 'down' : 'ready', addr: '10.1.0.1' },
      }),
    );
  }

  /** Simulates a node's inventory report. By default each volume is local, has data and has a unique copy ID. */
  report(
    nodeId: string,
    byName: Readonly<Record<string, Partial<ObservedVolume>>>,
    transferIds: readonly string[] = [],
  ): void {
    const volumes = Object.entries(byName).map(([name, observed]) => ({
      name,
      storage: 'local' as const,
      copyId: `${nodeId}-${name}`,
      hasData: true,
      ...observed,
    }));
    this.run((tx) => applyInventories(tx, [{ nodeId, volumes, transferIds, isComplete: true }]));
  }

  /** Runs a transfer as if all work on the nodes succeeded, until it is in phase `until` or can go no further. */
  drive({ id }: VolumeTransfer, until = 'completed'): VolumeTransfer {
    for (;;) {
      const transfer = resolveTransfer(this.view, id);
      const isDone = transfer.phase === until || transfer.endedAtMs !== undefined;
      const step = isDone ? undefined : nextTransferStep(this.view, transfer);
      if (step === undefined || step.kind === 'wait') {
        return transfer;
      }
      this.change((tx) =>
        step.kind === 'enter'
          ? enterPhase(tx, transfer, step.phase, step.error)
          : enterPhase(tx, transfer, NEXT[step.kind]),
      );
    }
  }

  /** The nodes on which the slots of a service run, in the order of the slots. */
  nodesOf(service: string): string[] {
    const tasks = [...this.tasksBySlot(service).values()].sort((a, b) => a.slot - b.slot);
    return tasks.flatMap(({ status, nodeId }) => (status.state === 'running' ? (nodeId ?? []) : []));
  }

  reasonOf(service: string): TaskReason | undefined {
    return this.tasksBySlot(service).get('1')?.status.reason;
  }

  events(): string[] {
    return this.store
      .historyAfter(0, 10_000)
      .flatMap(({ record }) => (record.type === 'event' ? record.action : []));
  }
}
