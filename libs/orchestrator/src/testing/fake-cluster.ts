import { isTerminalState, type Service, type Task, type TaskState } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { planLostTasks } from '../core/failover/lost-tasks.ts';
import { reapService } from '../core/reaper/reap-service.ts';
import { applyTaskPlan } from '../core/slots/apply-task-plan.ts';
import type { ReconcileInput } from '../core/slots/task-plan.ts';
import { recordReport } from '../core/tasks/proof.ts';
import { isAlive, isActive } from '../core/tasks/slot.ts';
import { seatedSetsOf } from '../features/canary/task-sets.ts';
import { blockingDependency, dependencyHold } from '../features/dependencies/start-order.ts';
import { serviceStayReason } from '../features/rebalance/movable.ts';
import { applyRuling } from '../features/rollouts/apply-ruling.ts';
import { reconcileService } from '../features/services/reconcile-service.ts';
import { NodeSet } from '../placement/scheduler/node-set.ts';
import { syncFoundData } from '../storage/copies/found-data.ts';
import { evictionOf } from '../storage/copies/holds.ts';
import { VolumeIndex } from '../storage/copies/volume-index.ts';
import { groupTasks, scheduleTasks } from '../storage/placing/schedule-tasks.ts';
import { TestStore } from './test-store.ts';

const ROUNDS = 60;
const ROUND_MS = 10_000;

const isPending = ({ status }: Task): boolean => status.state === 'pending';

/** A store with the control loops and fake agents that reach the desired state instantly. Does not support networks. */
export class FakeCluster extends TestStore {
  /** Runs the loops and agents until the cluster has converged. */
  settle(rounds = ROUNDS): void {
    for (let round = 0; round < rounds; round += 1) {
      this.nowMs += ROUND_MS;
      this.run((tx) => {
        this.#runLoops(tx);
      });
      this.run((tx) => {
        this.#runAgents(tx);
        this.applyMarks(tx);
      });
    }
  }

  /** Returns a service's tasks by slot: the running one, or else the pending one. */
  tasksBySlot(service: string): Map<string, Task> {
    const tasks = this.#activeTasks(service).sort((a, b) => Number(isPending(b)) - Number(isPending(a)));
    return new Map(tasks.map((task) => [task.slot === 0 ? (task.nodeId ?? '') : String(task.slot), task]));
  }

  pendingCount(service: string): number {
    return this.#activeTasks(service).filter(isPending).length;
  }

  /** The ready nodes store the decisions about their copies. A cluster that simulates the disks overrides this. */
  protected applyMarks(tx: WriteTx): void {
    for (const { id, nodeId, pendingMark } of tx.list('volume')) {
      if (pendingMark !== undefined && tx.get('node', nodeId)?.status.state === 'ready') {
        tx.patch('volume', id, { pendingMark: undefined });
      }
    }
  }

  #activeTasks(service: string): Task[] {
    const id = this.view.byName('service', service)?.id ?? '';
    return this.view.tasksByService(id).filter((task) => isActive(task) && isAlive(task));
  }

  #runLoops(tx: WriteTx): void {
    for (const stored of tx.list('service')) {
      const service = syncFoundData(tx, stored);
      const eviction: ReconcileInput['eviction'] = (task) => evictionOf(new VolumeIndex(tx), service, task);
      const sets = seatedSetsOf(service, tx.tasksByService(service.id));
      const lost = planLostTasks(tx, { nowMs: tx.nowMs, eviction }, sets);
      applyTaskPlan(tx, service, lost, this.newId);
      this.#reconcile(tx, service, eviction);
      reapService(tx, service.id, tx.get('service', service.id));
    }
    const nodes = NodeSet.fromStore(tx);
    const waiting = tx.list('task').filter((task) => task.status.state === 'pending' && isActive(task));
    for (const group of groupTasks(tx, waiting)) {
      scheduleTasks(tx, nodes, group);
    }
  }

  #reconcile(tx: WriteTx, service: Service, eviction: NonNullable<ReconcileInput['eviction']>): void {
    const wait = blockingDependency(tx, service, tx.nowMs);
    const plan = reconcileService({
      service,
      tasks: tx.tasksByService(service.id),
      hold: wait && dependencyHold(tx, wait),
      eviction,
      canMove: () => serviceStayReason(tx, service) === undefined,
      node: (id) => tx.get('node', id),
      nodes: () => tx.list('node'),
      nowMs: tx.nowMs,
      createMax: 1000,
    });
    if (plan.ruling !== undefined) {
      applyRuling(tx, service, plan.ruling);
      this.#reconcile(tx, tx.get('service', service.id) ?? service, eviction);
    }
    for (const { id, status } of applyTaskPlan(tx, service, plan, this.newId)) {
      tx.setTaskStatus(id, { ...status, state: 'pending' });
    }
  }

  #runAgents(tx: WriteTx): void {
    for (const task of tx.list('task')) {
      const state = this.#nextState(tx, task);
      if (state !== undefined && (state !== task.status.state || task.proof === 'requested')) {
        recordReport(tx, task.id, { state, atMs: tx.nowMs, message: '' });
      }
    }
  }

  #nextState(tx: WriteTx, task: Task): TaskState | undefined {
    if (isTerminalState(task.status.state) || task.status.state === 'pending') {
      return undefined;
    }
    if (!isActive(task)) {
      return 'shutdown';
    }
    if (task.desiredState === 'running') {
      const isJob = tx.get('service', task.serviceId)?.jobIteration !== undefined;
      return isJob ? 'complete' : 'running';
    }
    return 'ready';
  }
}
