import type { ServiceView } from '@skep/contract';
import type { Node, Service, Task } from '@skep/model';
import { serviceProblem, summarise, taskFacts, type NodeLookup, type Reader } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { withWhy } from '../../views/findings.ts';
import { countIn } from '../../views/views.ts';

/** The inputs of a service's view. */
export interface ServiceSubject {
  readonly service: Service;
  readonly tasks: readonly Task[];
}

interface ViewContext {
  readonly nodeOf: NodeLookup;
  readonly nowMs: number;
  readonly reader: Reader;
}

/** A serialized view and the immutable objects that it was built from. */
interface CacheEntry {
  readonly tasks: readonly Task[];
  readonly nodes: readonly (Node | undefined)[];
  readonly text: string;
}

/** The cache is cleared this long after its first entry was added. */
const CACHE_TTL_MS = 60_000;

export function subjectOf(tx: ReadTx, service: Service): ServiceSubject {
  return { service, tasks: tx.tasksByService(service.id) };
}

/** Returns the view of a service, with its task counts and its problem, if any. */
export function viewOf(subject: ServiceSubject, context: ViewContext): ServiceView {
  return evaluate(subject, context).view;
}

interface Evaluation {
  readonly view: ServiceView;
  /** Whether the view can be cached. A problem depends on the time and on the reader's language. */
  readonly isCacheable: boolean;
}

function evaluate({ service, tasks }: ServiceSubject, { nodeOf, nowMs, reader }: ViewContext): Evaluation {
  const summary = summarise(service, tasks.map(taskFacts), nodeOf, nowMs);
  const problem = serviceProblem(service, summary, nodeOf);
  const { family } = summary.state;
  return {
    view: withWhy({ ...service, tasks: countIn(service, tasks, nodeOf) }, problem, reader),
    isCacheable: problem === undefined && (family === 'ok' || family === 'off'),
  };
}

/** Caches the JSON of healthy services for lists, until the service, one of its tasks or one of their nodes changes. */
export class ServiceJsonCache {
  #entries = new WeakMap<Service, CacheEntry>();
  #timer: NodeJS.Timeout | undefined;

  serialize(subject: ServiceSubject, context: ViewContext): string {
    const { service, tasks } = subject;
    const { nodeOf } = context;
    const cached = this.#entries.get(service);
    if (cached !== undefined && isSame(cached, tasks, nodeOf)) {
      return cached.text;
    }
    const { view, isCacheable } = evaluate(subject, context);
    const text = JSON.stringify(view);
    if (isCacheable) {
      this.#entries.set(service, { tasks, nodes: tasks.map((task) => nodeOfTask(task, nodeOf)), text });
      this.#timer ??= setTimeout(() => {
        this.clear();
      }, CACHE_TTL_MS).unref();
    }
    return text;
  }

  /** Clears the cache. */
  clear(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#entries = new WeakMap();
  }
}

function isSame({ tasks, nodes }: CacheEntry, current: readonly Task[], nodeOf: NodeLookup): boolean {
  return (
    tasks.length === current.length &&
    current.every((task, index) => task === tasks[index] && nodeOfTask(task, nodeOf) === nodes[index])
  );
}

function nodeOfTask({ nodeId }: Task, nodeOf: NodeLookup): Node | undefined {
  return nodeId === undefined ? undefined : nodeOf(nodeId);
}
