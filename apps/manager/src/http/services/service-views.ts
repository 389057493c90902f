import type { ServiceView } from '@skep/contract';
import type { Node, Service, Task } from '@skep/model';
import { serviceProblem, summarise, taskFacts, type NodeLookup, type Reader } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { withWhy } from '../../views/why.ts';
import { countIn } from '../../views/views.ts';

/** The inputs of a service's view. */
export interface ServiceSubject {
  readonly service: Service;
  readonly tasks: readonly Task[];
}

interface Reading {
  readonly nodeOf: NodeLookup;
  readonly nowMs: number;
  readonly reader: Reader;
}

/** A serialized view and the immutable objects that it was built from. */
interface Made {
  readonly tasks: readonly Task[];
  readonly nodes: readonly (Node | undefined)[];
  readonly text: string;
}

/** The cache is cleared this long after its first entry was added. */
const KEPT_MS = 60_000;

export function subjectOf(tx: ReadTx, service: Service): ServiceSubject {
  return { service, tasks: tx.tasksByService(service.id) };
}

/** Returns the view of a service, with its task counts and its problem, if any. */
export function viewOf(subject: ServiceSubject, reading: Reading): ServiceView {
  return judge(subject, reading).view;
}

interface Judged {
  readonly view: ServiceView;
  /** Whether the view can be cached. A problem depends on the time and on the reader's language. */
  readonly isSettled: boolean;
}

function judge({ service, tasks }: ServiceSubject, { nodeOf, nowMs, reader }: Reading): Judged {
  const summary = summarise(service, tasks.map(taskFacts), nodeOf, nowMs);
  const trouble = serviceProblem(service, summary, nodeOf);
  const { family } = summary.state;
  return {
    view: withWhy({ ...service, tasks: countIn(service, tasks, nodeOf) }, trouble, reader),
    isSettled: trouble === undefined && (family === 'ok' || family === 'off'),
  };
}

/** Caches the JSON of healthy services for lists, until the service, one of its tasks or one of their nodes changes. */
export class ServiceLines {
  #made = new WeakMap<Service, Made>();
  #timer: NodeJS.Timeout | undefined;

  line(subject: ServiceSubject, reading: Reading): string {
    const { service, tasks } = subject;
    const { nodeOf } = reading;
    const known = this.#made.get(service);
    if (known !== undefined && isSame(known, tasks, nodeOf)) {
      return known.text;
    }
    const { view, isSettled } = judge(subject, reading);
    const text = JSON.stringify(view);
    if (isSettled) {
      this.#made.set(service, { tasks, nodes: tasks.map((task) => nodeOfTask(task, nodeOf)), text });
      this.#timer ??= setTimeout(() => {
        this.forget();
      }, KEPT_MS).unref();
    }
    return text;
  }

  /** Clears the cache. */
  forget(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#made = new WeakMap();
  }
}

function isSame({ tasks, nodes }: Made, now: readonly Task[], nodeOf: NodeLookup): boolean {
  return (
    tasks.length === now.length &&
    now.every((task, place) => task === tasks[place] && nodeOfTask(task, nodeOf) === nodes[place])
  );
}

function nodeOfTask({ nodeId }: Task, nodeOf: NodeLookup): Node | undefined {
  return nodeId === undefined ? undefined : nodeOf(nodeId);
}
