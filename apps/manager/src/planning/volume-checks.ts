import { setTimeout as delay } from 'node:timers/promises';

import { volumeProblems, type ServiceUpdate, type VolumeProblems } from '@skep/controlplane/stacks';
import { volumeClaimsOf, type ServiceSpec } from '@skep/model';
import { VolumeIndex, isFailoverEnabled } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';

import type { HostsService } from '../agents/hosts.service.ts';

const NODES_MAX = 8;
/** A volume that was created a moment ago may not be in the store yet. */
const REPORT_WAIT = { attempts: 10, intervalMs: 100 } as const;

/** Finds the volume warnings of service changes. */
export class VolumeChecks {
  readonly #hosts: Pick<HostsService, 'view'>;

  constructor(hosts: Pick<HostsService, 'view'>) {
    this.#hosts = hosts;
  }

  problems(tx: ReadTx, updates: readonly ServiceUpdate[]): VolumeProblems {
    return volumeProblems(tx, updates);
  }

  /** Waits briefly for the reports of external volumes. Call it before the transaction. */
  async prepare(specs: readonly ServiceSpec[]): Promise<void> {
    const names = specs.flatMap(({ name: serviceName, labels: serviceLabels, task }) =>
      volumeClaimsOf({ serviceId: '', serviceName, serviceLabels, mounts: task.container.mounts, slot: 1 })
        .filter(({ isExternal, mount, name }) => isExternal && name === mount.source)
        .map(({ name }) => name),
    );
    const isMissing = (tx: ReadTx): boolean => {
      const index = new VolumeIndex(tx);
      return !isFailoverEnabled(tx) && names.some((name) => !index.isKnown(name));
    };
    for (let attempt = 0; attempt < REPORT_WAIT.attempts && this.#hosts.view(isMissing); attempt += 1) {
      await delay(REPORT_WAIT.intervalMs);
    }
  }
}

/** The nodes most likely to have the image of a service: those that run it, then managers, where stacks are built. */
export function candidateNodes(tx: ReadTx, serviceId: string): string[] {
  const running = new Set(tx.tasksByService(serviceId).map(({ nodeId }) => nodeId));
  return tx
    .list('node')
    .filter((node) => node.status.state === 'ready')
    .map(({ id, spec }) => ({ id, rank: running.has(id) ? 2 : Number(spec.role === 'manager') }))
    .sort((a, b) => b.rank - a.rank)
    .slice(0, NODES_MAX)
    .map(({ id }) => id);
}
