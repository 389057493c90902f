import { findAddressLeak } from '@skep/orchestrator/checkers';
import type { ReadTx } from '@skep/store';

interface Container {
  readonly id: string;
  readonly taskId: string;
}

interface Engine {
  readonly containers: ReadonlyMap<string, Container>;
  readonly running: readonly Container[];
}

/**
 * finally_nothingLeaked: every container belongs to a task of its node, containers and tasks agree on what is running,
 * and every allocated address has an owner. Describes the first leak.
 */
export function findLeak(tx: ReadTx, engines: ReadonlyMap<string, Engine>): string | undefined {
  for (const [nodeId, engine] of engines) {
    for (const { id, taskId } of engine.containers.values()) {
      const task = tx.get('task', taskId);
      if (task === undefined) {
        return `container ${id} on ${nodeId} belongs to the removed task ${taskId}`;
      }
      if (task.nodeId !== nodeId) {
        return `container ${id} on ${nodeId} belongs to a task on ${String(task.nodeId)}`;
      }
    }
  }
  return findStaleStatus(tx, engines) ?? findAddressLeak(tx);
}

/** Describes the first task about which the store and the engines disagree on whether it runs. */
export function findStaleStatus(tx: ReadTx, engines: ReadonlyMap<string, Engine>): string | undefined {
  for (const { id, taskId } of [...engines.values()].flatMap(({ running }) => running)) {
    const state = tx.get('task', taskId)?.status.state ?? 'unknown';
    if (state !== 'running') {
      return `container ${id} is running, but its task ${taskId} is ${state}`;
    }
  }
  for (const task of tx.list('task')) {
    const engine = engines.get(task.nodeId ?? '');
    if (task.status.state === 'running' && !engine?.running.some(({ taskId }) => taskId === task.id)) {
      return `task ${task.id} is reported as running, but has no running container`;
    }
  }
  return undefined;
}
