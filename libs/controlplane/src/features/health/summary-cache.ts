import type { ServiceState } from '@skep/health';
import { mapInSteps, type Steps } from '@skep/kernel';
import type { Node, Task } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { serviceSummary } from '../../consensus/state/service-summary.ts';

const SERVICES_PER_STEP = 200;

interface Entry extends ServiceState {
  readonly tasks: readonly Task[];
}

/**
 * Keeps the summaries of healthy services. Without a schedule, such a service becomes unhealthy only through a change to
 * it, to one of its tasks or to the state of a node. Stored objects are immutable, so a change is a new object.
 */
export class SummaryCache {
  #entries: ReadonlyMap<string, Entry> = new Map();
  #logIndex = 0;
  #nodeStates = '';

  *services(tx: ReadTx, nodes: readonly Node[], nowMs: number): Steps<ServiceState[]> {
    const nodeStates = nodes.map(({ id, status }) => id + status.state).join();
    const isUnchanged = tx.logIndex === this.#logIndex;
    const isCurrent = ({ service, summary, tasks }: Entry): boolean =>
      summary.state.family === 'ok' &&
      service.schedule === undefined &&
      (isUnchanged || isSameList(tasks, tx.tasksByService(service.id)));
    const cached = nodeStates === this.#nodeStates ? this.#entries : undefined;
    const entries = yield* mapInSteps(tx.list('service'), SERVICES_PER_STEP, (service): Entry => {
      const entry = cached?.get(service.id);
      return entry?.service === service && isCurrent(entry)
        ? entry
        : { service, tasks: tx.tasksByService(service.id), summary: serviceSummary(tx, service, nowMs) };
    });
    this.#entries = new Map(entries.map((entry) => [entry.service.id, entry]));
    this.#logIndex = tx.logIndex;
    this.#nodeStates = nodeStates;
    return entries;
  }
}

function isSameList(a: readonly Task[], b: readonly Task[]): boolean {
  return a.length === b.length && a.every((task, index) => task === b[index]);
}
