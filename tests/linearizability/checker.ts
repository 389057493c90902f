/** One operation of a client on a register, from call to return. */
export interface Operation<I, O> {
  readonly client: number;
  readonly input: I;
  readonly output: O;
  /**
   * Timestamps of a single clock. An operation with an unknown outcome returns at `Infinity`, because it may take
   * effect at any later time.
   */
  readonly callMs: number;
  readonly returnMs: number;
}

/** Sequential specification of a register, as a deterministic state machine. */
export interface Model<S, I, O> {
  readonly initial: S;
  /** Returns the state after an operation, or undefined if this output is impossible in this state. */
  step(state: S, input: I, output: O): S | undefined;
  /** Equal states have equal keys. */
  keyOf(state: S): string;
}

export type CheckResult<I, O> =
  | { readonly isLinearizable: true }
  | {
      readonly isLinearizable: false;
      /** The longest valid linearization prefix. `stuckAt` is the first operation that cannot follow it. */
      readonly longest: readonly Operation<I, O>[];
      readonly stuckAt: Operation<I, O>;
    };

interface Entry<I, O> {
  readonly operation: Operation<I, O>;
  readonly id: number;
  /** For a call entry, its return entry. */
  match: Entry<I, O> | undefined;
  previous: Entry<I, O> | undefined;
  next: Entry<I, O> | undefined;
}

/**
 * Checks whether the history of one register is linearizable: whether some total order of the operations satisfies the
 * model and preserves real-time order. Implements Wing and Gong's search (1993) iteratively, with Lowe's memoization of
 * visited configurations (2017).
 */
export function check<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
): CheckResult<I, O> {
  const history = operations.toSorted((a, b) => a.callMs - b.callMs);
  const head = linkedEvents(history);
  const stack: { readonly entry: Entry<I, O>; readonly before: S; readonly top: number }[] = [];
  const linearized = new Uint8Array(Math.ceil(history.length / 8));
  // The highest linearized ID.
  let top = -1;
  const visited = new Set<string>();
  let state = model.initial;
  let longest: readonly Operation<I, O>[] = [];
  let stuckAt: Operation<I, O> | undefined;
  let entry = head.next;
  while (head.next !== undefined) {
    if (entry?.match !== undefined) {
      const next = model.step(state, entry.operation.input, entry.operation.output);
      if (next !== undefined) {
        flip(linearized, entry.id);
        const lowest = firstCallExcept(head, entry);
        const highest = Math.max(top, entry.id);
        const configuration = `${configurationKey(linearized, lowest, highest)}|${model.keyOf(next)}`;
        if (!visited.has(configuration)) {
          visited.add(configuration);
          stack.push({ entry, before: state, top });
          state = next;
          top = highest;
          lift(entry);
          entry = head.next;
          continue;
        }
        flip(linearized, entry.id);
      }
      entry = entry.next;
      continue;
    }
    // The search reached the return of an operation that is not linearized, or the end of the list: backtrack.
    if (stack.length >= longest.length && entry !== undefined) {
      longest = stack.map((item) => item.entry.operation);
      stuckAt = entry.operation;
    }
    const last = stack.pop();
    if (last === undefined) {
      return { isLinearizable: false, longest, stuckAt: stuckAt ?? (history[0] as Operation<I, O>) };
    }
    state = last.before;
    top = last.top;
    flip(linearized, last.entry.id);
    unlift(last.entry);
    entry = last.entry.next;
  }
  return { isLinearizable: true };
}

/** Returns the ID of the earliest remaining call other than `entry`. All lower IDs are linearized. */
function firstCallExcept<I, O>(head: Entry<I, O>, entry: Entry<I, O>): number {
  for (let item = head.next; item !== undefined; item = item.next) {
    if (item.match !== undefined && item !== entry) {
      return item.id;
    }
  }
  return Infinity;
}

/**
 * Encodes the set of linearized operations. It omits the bits outside `lowest..highest` to save memory in long
 * histories.
 */
function configurationKey(linearized: Uint8Array, lowest: number, highest: number): string {
  return lowest > highest
    ? String(highest)
    : `${String(lowest)}:${Buffer.from(linearized.subarray(lowest >>> 3, (highest >>> 3) + 1)).toString('latin1')}`;
}

function flip(bits: Uint8Array, id: number): void {
  bits[id >>> 3] = (bits[id >>> 3] ?? 0) ^ (1 << (id & 7));
}

/** Builds a doubly linked list of call and return entries in time order. */
function linkedEvents<I, O>(history: readonly Operation<I, O>[]): Entry<I, O> {
  const events = history.flatMap((operation, id) => {
    const blank = { operation, id, previous: undefined, next: undefined };
    const returnEntry: Entry<I, O> = { ...blank, match: undefined };
    const call: Entry<I, O> = { ...blank, match: returnEntry };
    return [
      { atMs: operation.callMs, order: 0, entry: call },
      { atMs: operation.returnMs, order: 1, entry: returnEntry },
    ];
  });
  // On a tie the call comes first, because the operations may have overlapped.
  events.sort((a, b) => (a.atMs === b.atMs ? a.order - b.order : a.atMs < b.atMs ? -1 : 1));
  const head = { previous: undefined, next: undefined } as unknown as Entry<I, O>;
  let last = head;
  for (const { entry } of events) {
    last.next = entry;
    entry.previous = last;
    last = entry;
  }
  return head;
}

/** Unlinks a call and its return. */
function lift<I, O>(call: Entry<I, O>): void {
  for (const entry of [call, call.match]) {
    if (entry?.previous !== undefined) {
      entry.previous.next = entry.next;
    }
    if (entry?.next !== undefined) {
      entry.next.previous = entry.previous;
    }
  }
}

/** Reverts `lift`. It relinks the return first, because that was unlinked last. */
function unlift<I, O>(call: Entry<I, O>): void {
  for (const entry of [call.match, call]) {
    if (entry?.previous !== undefined) {
      entry.previous.next = entry;
    }
    if (entry?.next !== undefined) {
      entry.next.previous = entry;
    }
  }
}

/** Partitions a history by register. Linearizability is local, so each partition can be checked separately. */
export function byKey<T extends { readonly key: string }>(
  operations: readonly T[],
): ReadonlyMap<string, T[]> {
  const parts = new Map<string, T[]>();
  for (const operation of operations) {
    const part = parts.get(operation.key) ?? [];
    part.push(operation);
    parts.set(operation.key, part);
  }
  return parts;
}
