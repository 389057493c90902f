import { Injectable } from '@nestjs/common';
import type { ServiceView } from '@skep/contract';
import type { Node, Service, Task } from '@skep/model';
import {
  countSlots,
  countTasks,
  serviceProblem,
  summarise,
  taskFacts,
  type Reason,
  type NodeLookup,
  type Reader,
} from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { withWhy } from '../../views/findings.ts';
import type { ServiceCounts } from '../../views/views.ts';

/** The inputs of a service's view. */
export interface ServiceSubject {
  readonly service: Service;
  readonly tasks: readonly Task[];
}

interface CountContext {
  readonly nodeOf: NodeLookup;
  readonly nowMs: number;
}

interface ViewContext extends CountContext {
  readonly reader: Reader;
}

interface Evaluation {
  readonly counts: ServiceCounts;
  readonly problem: Reason | undefined;
  /** Whether the result can be cached. A problem depends on the time, and its text on the reader's language. */
  readonly isCacheable: boolean;
}

/** An evaluation and the immutable objects that it was built from. */
interface CacheEntry {
  readonly tasks: readonly Task[];
  readonly nodes: readonly (Node | undefined)[];
  readonly evaluation: Evaluation;
  /** The serialized view, once a list of services has needed it. */
  text?: string;
}

/** The cache is cleared this long after its first entry was added. */
const CACHE_TTL_MS = 60_000;

export function subjectOf(tx: ReadTx, service: Service): ServiceSubject {
  return { service, tasks: tx.tasksByService(service.id) };
}

/** Returns the view of a service, with its task counts and its problem, if any. */
export function viewOf(subject: ServiceSubject, context: ViewContext): ServiceView {
  return toView(subject.service, evaluate(subject, context), context.reader);
}

function toView(service: Service, { counts, problem }: Evaluation, reader: Reader): ServiceView {
  return withWhy({ ...service, ...counts }, problem, reader);
}

function evaluate({ service, tasks }: ServiceSubject, { nodeOf, nowMs }: CountContext): Evaluation {
  const summary = summarise(service, tasks.map(taskFacts), nodeOf, nowMs);
  const problem = serviceProblem(service, summary, nodeOf);
  const { family } = summary.state;
  return {
    counts: { tasks: countTasks(service, tasks, nodeOf), slots: countSlots([summary]) },
    problem,
    isCacheable: problem === undefined && (family === 'ok' || family === 'off'),
  };
}

/** Caches the counts and the JSON of healthy services, until the service, one of its tasks or one of their nodes changes. */
@Injectable()
export class ServiceViewCache {
  #entries = new WeakMap<Service, CacheEntry>();
  #timer: NodeJS.Timeout | undefined;

  counts(subject: ServiceSubject, context: CountContext): ServiceCounts {
    return this.#entryOf(subject, context).evaluation.counts;
  }

  serialize(subject: ServiceSubject, context: ViewContext): string {
    const entry = this.#entryOf(subject, context);
    entry.text ??= JSON.stringify(toView(subject.service, entry.evaluation, context.reader));
    return entry.text;
  }

  #entryOf(subject: ServiceSubject, context: CountContext): CacheEntry {
    const { service, tasks } = subject;
    const { nodeOf } = context;
    const cached = this.#entries.get(service);
    if (cached !== undefined && isSame(cached, tasks, nodeOf)) {
      return cached;
    }
    const evaluation = evaluate(subject, context);
    const entry = { tasks, nodes: tasks.map((task) => nodeOfTask(task, nodeOf)), evaluation };
    if (evaluation.isCacheable) {
      this.#entries.set(service, entry);
      this.#timer ??= setTimeout(() => {
        this.clear();
      }, CACHE_TTL_MS).unref();
    }
    return entry;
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
