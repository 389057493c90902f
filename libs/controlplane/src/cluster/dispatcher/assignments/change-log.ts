import { hash } from 'node:crypto';

import type { AssignmentChange, AssignmentKind } from '@skep/wire';

import { encodeChange, type DesiredObject } from './change-cache.ts';

export interface SharedObject extends DesiredObject {
  /** The node that the object describes, which does not get it from here. It never changes. */
  readonly ownerId?: string | undefined;
}

interface SharedChange {
  readonly change: AssignmentChange;
  readonly ownerId?: string | undefined;
}

interface LogRecord {
  readonly key: string;
  readonly before: SharedObject | undefined;
  readonly after: SharedObject | undefined;
}

/** The log keeps as many records as there are objects, and at least this many. A longer one would save nothing. */
const RECORDS_MIN = 1024;

const hashOf = (object: SharedObject | undefined): bigint =>
  object === undefined ? 0n : BigInt(`0x${hash('sha512', encodeChange(object.change))}`);

/** A set of assignments with its recent history. A reader needs only its position to learn what it lacks. */
export class ChangeLog {
  readonly #scope: string;
  readonly #objects = new Map<AssignmentKind, Map<string, SharedObject>>();
  readonly #records: LogRecord[] = [];
  #firstPosition = 0;
  #size = 0;
  /** The sum of the objects' hashes. With 512 bits, it is infeasible to craft objects that cancel out a change. */
  #sum = 0n;
  #digest: string | undefined;
  readonly #positionsByDigest = new Map<string, number>();
  /** The results of {@link #since} until the next change. Most readers have the same position. */
  readonly #changesByPosition = new Map<number, SharedChange[]>();

  /** Logs with different `scope` have different digests. */
  constructor(scope: string = '') {
    this.#scope = scope;
  }

  get position(): number {
    return this.#firstPosition + this.#records.length;
  }

  /** Returns a name of the current content, which is the same on every manager, and remembers its position. */
  checkpoint(): string {
    if (this.#digest === undefined) {
      this.#digest = hash('sha256', `${this.#scope}/${this.#sum.toString(16)}`, 'base64url').slice(0, 22);
      this.#positionsByDigest.delete(this.#digest);
      this.#positionsByDigest.set(this.#digest, this.position);
    }
    return this.#digest;
  }

  positionOf(digest: string): number | undefined {
    return this.#positionsByDigest.get(digest);
  }

  get(kind: AssignmentKind, id: string): SharedObject | undefined {
    return this.#objects.get(kind)?.get(id);
  }

  idsOf(kind: AssignmentKind): string[] {
    return [...(this.#objects.get(kind)?.keys() ?? [])];
  }

  /** Adds, replaces or removes an object, unless its fingerprint is unchanged. */
  set(kind: AssignmentKind, id: string, after: SharedObject | undefined): void {
    const objects = this.#objects.get(kind) ?? new Map<string, SharedObject>();
    const before = objects.get(id);
    if (before?.fingerprint === after?.fingerprint) {
      return;
    }
    this.#size -= objects.size;
    if (after === undefined) {
      objects.delete(id);
    } else {
      this.#objects.set(kind, objects.set(id, after));
    }
    this.#size += objects.size;
    this.#sum += hashOf(after) - hashOf(before);
    this.#digest = undefined;
    this.#changesByPosition.clear();
    this.#records.push({ key: `${kind}:${id}`, before, after });
    this.#trim();
  }

  /** Returns all objects for a node, as puts. */
  all(nodeId: string): AssignmentChange[] {
    const changes: AssignmentChange[] = [];
    for (const objects of this.#objects.values()) {
      objects.forEach(({ change, ownerId }) => ownerId === nodeId || changes.push(change));
    }
    return changes;
  }

  /** Returns the net changes for a node since a position, or undefined if the log no longer has it. */
  since(position: number, nodeId: string): AssignmentChange[] | undefined {
    if (position < this.#firstPosition) {
      return undefined;
    }
    const changes = this.#changesByPosition.get(position) ?? this.#since(position);
    this.#changesByPosition.set(position, changes);
    return changes.filter(({ ownerId }) => ownerId !== nodeId).map(({ change }) => change);
  }

  #since(position: number): SharedChange[] {
    const net = new Map<string, LogRecord>();
    for (const record of this.#records.slice(position - this.#firstPosition)) {
      net.set(record.key, { ...(net.get(record.key) ?? record), after: record.after });
    }
    return [...net.values()].flatMap(({ before, after }): SharedChange[] => {
      if (after !== undefined) {
        return after.fingerprint === before?.fingerprint ? [] : [after];
      }
      const removal = before && ({ op: 'remove', kind: before.change.kind, id: before.change.id } as const);
      return removal === undefined ? [] : [{ change: removal, ownerId: before?.ownerId }];
    });
  }

  #trim(): void {
    const kept = Math.max(RECORDS_MIN, this.#size);
    if (this.#records.length <= 2 * kept) {
      return;
    }
    this.#firstPosition += this.#records.splice(0, this.#records.length - kept).length;
    for (const [digest, position] of this.#positionsByDigest) {
      if (position < this.#firstPosition) {
        this.#positionsByDigest.delete(digest);
      }
    }
  }
}
