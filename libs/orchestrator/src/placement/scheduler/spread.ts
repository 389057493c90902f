import { LABEL_PREFIXES } from '../../core/tasks/node-fitness.ts';
import type { NodeInfo } from './node-info.ts';

interface Candidate {
  readonly info: NodeInfo;
  /** The service has failed here repeatedly, so the node is a last resort. */
  readonly isSuspect: boolean;
  /** The service's tasks on the node, updated as the tree assigns more. */
  serviceCount: number;
}

interface Branch {
  /** Tasks of the service on all nodes below. */
  taskCount: number;
  readonly children: Branch[];
  /** Nodes of a leaf, as a binary heap with the best first. */
  readonly heap: Candidate[];
}

interface SpreadOptions {
  readonly serviceId: string;
  readonly spread: readonly string[];
  readonly nowMs: number;
  /** The maximum number of tasks to assign. */
  readonly taskCount: number;
  /** No node has a task of the service yet. */
  readonly isNew: boolean;
}

/**
 * The spread strategy for one service, like swarmkit's decision tree. Spreads evenly over the values of each
 * preference, outermost first. Then prefers nodes without repeated failures, with the fewest tasks of the service, with
 * the fewest tasks in total, and with the lowest ID. Taking a node is O(log n).
 */
export class SpreadTree {
  readonly #serviceId: string;
  readonly #root: Branch;
  readonly #nowMs: number;
  readonly #taskCount: number;
  readonly #isNew: boolean;

  constructor(candidates: readonly NodeInfo[], options: SpreadOptions) {
    this.#serviceId = options.serviceId;
    this.#nowMs = options.nowMs;
    this.#taskCount = options.taskCount;
    this.#isNew = options.isNew;
    this.#root = this.#build(candidates, options.spread);
  }

  /** Returns the best node, if any, after `assign` has reserved the task and returned whether the node has capacity. */
  take(assign: (info: NodeInfo) => boolean): NodeInfo | undefined {
    const path = this.#bestPath();
    const leaf = path?.at(-1);
    const best = leaf?.heap[0];
    if (path === undefined || leaf === undefined || best === undefined) {
      return undefined;
    }
    const hasCapacity = assign(best.info);
    best.serviceCount = best.info.countOf(this.#serviceId);
    if (hasCapacity) {
      siftDown(leaf.heap, 0, isBetter);
    } else {
      this.#dropFirst(leaf.heap);
    }
    for (const branch of path) {
      branch.taskCount += 1;
    }
    return best.info;
  }

  #build(infos: readonly NodeInfo[], spread: readonly string[]): Branch {
    const taskCount = this.#isNew ? 0 : infos.reduce((sum, info) => sum + info.countOf(this.#serviceId), 0);
    const [preference, ...rest] = spread;
    if (preference === undefined) {
      return { taskCount, children: [], heap: this.#heapify(infos) };
    }
    const valueOf = attributeReader(preference);
    const groups = new Map<string, NodeInfo[]>();
    for (const info of infos) {
      const value = valueOf(info);
      const group = groups.get(value);
      if (group === undefined) {
        groups.set(value, [info]);
      } else {
        group.push(info);
      }
    }
    const values = [...groups.keys()].sort();
    return {
      taskCount,
      children: values.map((value) => this.#build(groups.get(value) ?? [], rest)),
      heap: [],
    };
  }

  /** Returns the path from the root to the best leaf: at each level, the non-empty branch with the fewest tasks. */
  #bestPath(): Branch[] | undefined {
    const path = [this.#root];
    let branch = this.#root;
    while (branch.children.length > 0) {
      let best: Branch | undefined;
      for (const child of branch.children) {
        if (hasNode(child) && (best === undefined || child.taskCount < best.taskCount)) {
          best = child;
        }
      }
      if (best === undefined) {
        return undefined;
      }
      path.push(best);
      branch = best;
    }
    return path;
  }

  /** Builds a leaf's heap. Only the best `taskCount` nodes can get a task, so the others are left out. */
  #heapify(infos: readonly NodeInfo[]): Candidate[] {
    const heap = infos.slice(0, this.#taskCount).map((info) => this.#candidate(info));
    if (infos.length > heap.length) {
      this.#keepBest(heap, infos);
    }
    heapify(heap, isBetter);
    return heap;
  }

  #candidate(info: NodeInfo): Candidate {
    return {
      info,
      isSuspect: info.hasFailedOften(this.#serviceId, this.#nowMs),
      serviceCount: this.#isNew ? 0 : info.countOf(this.#serviceId),
    };
  }

  /** Top-k selection: replaces the worst candidate whenever a remaining node is better. */
  #keepBest(heap: Candidate[], infos: readonly NodeInfo[]): void {
    heapify(heap, isWorse);
    for (let index = heap.length; index < infos.length; index += 1) {
      const info = infos[index];
      const worst = heap[0];
      // Fast path: rules out most nodes without looking up their tasks of the service.
      const cannotBeBetter =
        info === undefined ||
        worst === undefined ||
        (!worst.isSuspect && worst.serviceCount === 0 && info.taskCount > worst.info.taskCount);
      if (cannotBeBetter) {
        continue;
      }
      const candidate = this.#candidate(info);
      if (isBetter(candidate, worst)) {
        heap[0] = candidate;
        siftDown(heap, 0, isWorse);
      }
    }
  }

  #dropFirst(heap: Candidate[]): void {
    const last = heap.pop();
    if (last !== undefined && heap.length > 0) {
      heap[0] = last;
      siftDown(heap, 0, isBetter);
    }
  }
}

type Order = (a: Candidate, b: Candidate) => boolean;

/** A strict total order. */
function isBetter(a: Candidate, b: Candidate): boolean {
  const order =
    Number(a.isSuspect) - Number(b.isSuspect) ||
    a.serviceCount - b.serviceCount ||
    a.info.taskCount - b.info.taskCount;
  return order === 0 ? a.info.id < b.info.id : order < 0;
}

const isWorse: Order = (a, b) => isBetter(b, a);

function heapify(heap: Candidate[], isFirst: Order): void {
  for (let i = (heap.length >>> 1) - 1; i >= 0; i -= 1) {
    siftDown(heap, i, isFirst);
  }
}

function siftDown(heap: Candidate[], start: number, isFirst: Order): void {
  const moving = heap[start];
  let position = start;
  while (moving !== undefined) {
    const [left, right] = [heap[2 * position + 1], heap[2 * position + 2]];
    if (left === undefined) {
      break;
    }
    const isRight = right !== undefined && isFirst(right, left);
    const next = isRight ? right : left;
    if (!isFirst(next, moving)) {
      break;
    }
    heap[position] = next;
    position = 2 * position + (isRight ? 2 : 1);
  }
  if (moving !== undefined) {
    heap[position] = moving;
  }
}

function hasNode(branch: Branch): boolean {
  return branch.heap.length > 0 || branch.children.some(hasNode);
}

/** Returns a reader for `node.labels.x` or `engine.labels.x`. Nodes without the label form a separate group. */
export function attributeReader(preference: string): (info: NodeInfo) => string {
  const lower = preference.toLowerCase();
  for (const [prefix, field] of LABEL_PREFIXES) {
    if (lower.startsWith(prefix)) {
      const label = preference.slice(prefix.length);
      return (info) => info.subject[field][label] ?? '';
    }
  }
  return () => '';
}
