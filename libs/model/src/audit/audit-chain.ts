import { sha256Hex } from '@skep/kernel';

import type { AuditHead, AuditLink, AuditRecord } from './history.ts';

type AuditFields = Omit<AuditRecord, 'type'>;

const PROBLEMS_MAX = 100;
const encoder = new TextEncoder();

/** Returns the link that appends a record to the chain that ends at `head`. */
export function linkAfter(head: Omit<AuditHead, 'logIndex'> | undefined, record: AuditFields): AuditLink {
  const place =
    head === undefined
      ? { number: 1 }
      : { number: head.number + 1, previous: { hash: head.hash, atMs: head.atMs } };
  return { ...place, hash: auditHash(place, record) };
}

/** The list of fields is a stored format: every version must compute the same hash. */
function auditHash({ number, previous }: Omit<AuditLink, 'hash'>, record: AuditFields): string {
  const { actor, user, credential, target, changes = [] } = record;
  const fields = [
    ...[number, previous?.hash, previous?.atMs, record.atMs, record.requestId],
    ...[actor.name, actor.from, actor.via, user?.id, user?.name],
    ...[credential?.type, credential?.id, credential?.name],
    ...[record.action, target.kind, target.id, target.name, record.project],
    ...[record.outcome, record.detail, record.hasMoreChanges],
    ...changes.flatMap(({ kind, name, path, before, after }) => [kind, name, path, before, after]),
  ];
  return sha256Hex(encoder.encode(JSON.stringify(fields.map(asStored))));
}

/** PostgreSQL cannot store NUL or a lone surrogate, so the history has U+FFFD in their place. */
function asStored(field: unknown): unknown {
  return typeof field === 'string'
    ? field.replaceAll('\0', '\ufffd').replaceAll(/\p{Cs}/gu, '\ufffd')
    : field;
}

interface ChainProblem {
  readonly type: 'modified' | 'inserted' | 'missing' | 'hashNotFound';
  /** The ID of a modified or inserted entry. */
  readonly id?: string;
  /** The numbers of the first and last missing entry. */
  readonly from?: number;
  readonly to?: number;
}

export interface ChainReport {
  /** The number of entries with a correct hash. */
  readonly verified: number;
  /** The number of entries that were written while no chain existed. Nothing is proved about them. */
  readonly unchained: number;
  /** The number of other ends: of chains before a downgrade, or of entries that a restore left behind. */
  readonly branches: number;
  readonly problemCount: number;
  /** The first 100 problems. */
  readonly problems: ChainProblem[];
}

export interface ChainExpectations {
  /** The newest entry according to the replicated state. Without it, truncation is not detected. */
  readonly head?: Omit<AuditHead, 'logIndex'> | undefined;
  /** Retention may have removed entries before this time. */
  readonly expiredBeforeMs?: number | undefined;
  /** Entries with a lower number are not checked. */
  readonly from?: number | undefined;
  /** A hash that was recorded outside the cluster, and must be in the chain. */
  readonly hash?: string | undefined;
  /** The entries are an export, which may begin anywhere. */
  readonly isExcerpt?: boolean;
}

/** An entry that a newer one refers to, and that has not been seen yet. */
interface Awaited {
  readonly number: number;
  readonly atMs: number;
  /** The hashes of the entries that refer to it. */
  readonly successors: string[];
  /** The number of the nearest older entry that exists. */
  below?: number;
}

/** Verifies audit entries, newest first. Its memory grows with the number of problems, not of entries. */
export class ChainVerifier {
  readonly #expected: ChainExpectations;
  readonly #awaited = new Map<string, Awaited>();
  /** The hashes of entries at either end of a run. Together with `successors`, they reveal every copy of an entry. */
  readonly #ends = new Set<string>();
  readonly #problems: ChainProblem[] = [];
  readonly #counts = { verified: 0, unchained: 0, branches: 0, problemCount: 0 };
  #oldest: AuditLink | undefined;
  #isHashFound = false;
  #isBeforeCluster = false;

  constructor(expected: ChainExpectations) {
    this.#expected = expected;
    if (expected.head !== undefined) {
      this.#await(expected.head.number, expected.head, '');
    }
  }

  /** Whether the entry `from` was reached. The caller must then stop. */
  get isDone(): boolean {
    return this.#oldest !== undefined && this.#oldest.number <= (this.#expected.from ?? 0);
  }

  add(entry: AuditFields & { readonly id: string; readonly chain?: AuditLink | undefined }): void {
    const { id, chain } = entry;
    if (chain === undefined) {
      this.#addUnchained(id, entry.atMs);
    } else if (auditHash(chain, entry) !== chain.hash) {
      this.#report({ type: 'modified', id });
      if (this.#awaited.has(chain.hash)) {
        this.#follow(chain);
      }
    } else if (this.#isCopy(chain)) {
      this.#report({ type: 'inserted', id });
      this.#awaited.delete(chain.hash);
    } else {
      this.#counts.verified += 1;
      this.#isHashFound ||= chain.hash === this.#expected.hash;
      this.#isBeforeCluster ||= chain.previous === undefined && entry.action === 'cluster.init';
      this.#follow(chain);
    }
  }

  /** Retention goes on during a verification, so the caller can pass a later time. */
  finish(expiredBeforeMs = this.#expected.expiredBeforeMs): ChainReport {
    const { from = 1, hash, isExcerpt = false } = this.#expected;
    if (isExcerpt) {
      this.#awaited.delete(this.#oldest?.previous?.hash ?? '');
    }
    for (const { number, atMs, below = 0 } of this.#awaited.values()) {
      if (number >= from && atMs >= (expiredBeforeMs ?? -Infinity)) {
        this.#report({ type: 'missing', from: Math.max(from, below + 1), to: number });
      }
    }
    if (hash !== undefined && !this.#isHashFound) {
      this.#report({ type: 'hashNotFound' });
    }
    return { ...this.#counts, problems: this.#problems };
  }

  #addUnchained(id: string, atMs: number): void {
    const isInChain =
      (this.#oldest === undefined ? this.#expected.head : this.#oldest.previous) !== undefined;
    if (this.#isBeforeCluster || (isInChain && !this.#isExpired(atMs))) {
      this.#report({ type: 'inserted', id });
    } else {
      this.#counts.unchained += 1;
    }
  }

  #isCopy({ hash, previous }: AuditLink): boolean {
    return (
      this.#ends.has(hash) || this.#awaited.get(previous?.hash ?? '')?.successors.includes(hash) === true
    );
  }

  #follow(link: AuditLink): void {
    const { number, hash, previous } = link;
    if (!this.#awaited.delete(hash)) {
      this.#ends.add(hash);
      this.#counts.branches += Number(this.#oldest !== undefined);
      const gap = this.#awaited.get(this.#oldest?.previous?.hash ?? this.#expected.head?.hash ?? '');
      if (gap !== undefined && number < gap.number) {
        gap.below = number;
      }
    }
    if (previous === undefined) {
      this.#ends.add(hash);
    } else {
      this.#await(number - 1, previous, hash);
    }
    this.#oldest = link;
  }

  #await(number: number, { hash, atMs }: NonNullable<AuditLink['previous']>, successor: string): void {
    const successors = this.#awaited.get(hash)?.successors ?? [];
    this.#awaited.set(hash, { number, atMs, successors: [...successors, successor] });
  }

  #isExpired(atMs: number): boolean {
    return atMs < (this.#expected.expiredBeforeMs ?? -Infinity);
  }

  #report(problem: ChainProblem): void {
    this.#counts.problemCount += 1;
    if (this.#problems.length < PROBLEMS_MAX) {
      this.#problems.push(problem);
    }
  }
}
