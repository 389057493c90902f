import { LABEL_PREFIXES } from '../node-fitness.ts';
import type { NodeInfo } from './node-info.ts';

interface Candidate {
  readonly info: NodeInfo;
  /** Failed often of late: only when there is nothing else. */
  readonly isSuspect: boolean;
  /** Tasks of the service on the node, kept up while this tree gives tasks to it. */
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
  /** How many tasks will be given at most. */
  readonly taskCount: number;
  /** No node has a task of the service yet. */
  readonly isNew: boolean;
}

/**
 * Orders candidate nodes for one service: evenly over the values of the preferences (outermost first), then away from
 * nodes where it failed often, then to the node with the fewest tasks of the service, then with the fewest tasks at
 * all, then by id. Taking a node costs the logarithm of their number.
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
    this.#root = this.#grow(candidates, options.spread);
  }

  /**
   * Gives a task to the best node: `assign` is called with it, books the task there, and says whether the node can take
   * another one. Answers the node; undefined when none is left.
   */
  take(assign: (info: NodeInfo) => boolean): NodeInfo | undefined {
    const path = this.#bestPath();
    const leaf = path?.at(-1);
    const best = leaf?.heap[0];
    if (path === undefined || leaf === undefined || best === undefined) {
      return undefined;
    }
    const hasRoom = assign(best.info);
    best.serviceCount = best.info.countOf(this.#serviceId);
    if (hasRoom) {
      siftDown(leaf.heap, 0, isBetter);
    } else {
      this.#dropFirst(leaf.heap);
    }
    for (const branch of path) {
      branch.taskCount += 1;
    }
    return best.info;
  }

  #grow(infos: readonly NodeInfo[], spread: readonly string[]): Branch {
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
      children: values.map((value) => this.#grow(groups.get(value) ?? [], rest)),
      heap: [],
    };
  }

  /** From the root to the leaf to take from: at each level the branch with the fewest tasks that has a node left. */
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

  /** The nodes of a leaf that can get a task: more than there are tasks need not be put in order. */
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

  /** Puts better ones of the other nodes in the place of the worst. */
  #keepBest(heap: Candidate[], infos: readonly NodeInfo[]): void {
    heapify(heap, isWorse);
    for (let index = heap.length; index < infos.length; index += 1) {
      const info = infos[index];
      const worst = heap[0];
      // Most are told by this alone, without looking at what they have of the service.
      const isHopeless =
        info === undefined ||
        worst === undefined ||
        (!worst.isSuspect && worst.serviceCount === 0 && info.taskCount > worst.info.taskCount);
      if (isHopeless) {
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

/** A total order: no two are equal. */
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
  let place = start;
  while (moving !== undefined) {
    const [left, right] = [heap[2 * place + 1], heap[2 * place + 2]];
    if (left === undefined) {
      break;
    }
    const isRight = right !== undefined && isFirst(right, left);
    const next = isRight ? right : left;
    if (!isFirst(next, moving)) {
      break;
    }
    heap[place] = next;
    place = 2 * place + (isRight ? 2 : 1);
  }
  if (moving !== undefined) {
    heap[place] = moving;
  }
}

function hasNode(branch: Branch): boolean {
  return branch.heap.length > 0 || branch.children.some(hasNode);
}

/** Reads `node.labels.x` or `engine.labels.x`; nodes without the label form a group of their own. */
function attributeReader(preference: string): (info: NodeInfo) => string {
  const lower = preference.toLowerCase();
  for (const [prefix, field] of LABEL_PREFIXES) {
    if (lower.startsWith(prefix)) {
      const label = preference.slice(prefix.length);
      return (info) => info.subject[field][label] ?? '';
    }
  }
  return () => '';
}
