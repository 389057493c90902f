import type { Logger } from 'pino';

import { findDiverged, type Verdict } from './verdict.ts';

/** The number of log entries between state comparisons. */
const DIGEST_EVERY_ENTRIES = 1_000;
/** The maximum number of comparisons that wait for missing digests. */
const PENDING_MAX = 32;

export interface DigestCheckPorts {
  readonly log: Logger;
  readonly nodeId: string;
  isLeading(): boolean;
  votersCount(): number;
  /** Called when a manager's state has diverged at a log index. */
  diverged(nodeId: string, logIndex: number, verdict: Verdict): void;
}

/**
 * Compares the state digests of all managers at the same log index, on the leader. A mismatch means a bug or corrupt
 * memory or disk, so the diverged manager must stop serving.
 */
export class DigestCheck {
  readonly #ports: DigestCheckPorts;
  readonly #everyEntries: number;
  readonly #digests = new Map<number, Map<string, string>>();
  readonly #reported = new Set<string>();

  constructor(ports: DigestCheckPorts, everyEntries = DIGEST_EVERY_ENTRIES) {
    this.#ports = ports;
    this.#everyEntries = everyEntries;
  }

  /** Returns the number of entries until the next comparison, or 0 if it is due. */
  entriesUntilDue(logIndex: number): number {
    return (this.#everyEntries - (logIndex % this.#everyEntries)) % this.#everyEntries;
  }

  /** Records the digest of a manager, including this one. */
  record(nodeId: string, logIndex: number, digest: string): void {
    const byNode = this.#digests.get(logIndex) ?? new Map<string, string>();
    byNode.set(nodeId, digest);
    this.#digests.set(logIndex, byNode);
    for (const [index, digests] of this.#digests) {
      this.#compare(index, digests, index < logIndex);
    }
    const oldest = this.#digests.keys().next().value;
    if (this.#digests.size > PENDING_MAX && oldest !== undefined) {
      this.#digests.delete(oldest);
    }
  }

  /** Returns this manager's digest at a recent log index. */
  own(logIndex: number): string | undefined {
    return this.#digests.get(logIndex)?.get(this.#ports.nodeId);
  }

  #compare(logIndex: number, byNode: ReadonlyMap<string, string>, isLast: boolean): void {
    const { nodeId: leaderId, log } = this.#ports;
    if (!this.#ports.isLeading() || !byNode.has(leaderId)) {
      return;
    }
    const verdict = findDiverged({ leaderId, byNode, votersCount: this.#ports.votersCount(), isLast });
    for (const nodeId of verdict?.diverged ?? []) {
      const key = `${nodeId}/${String(logIndex)}`;
      if (verdict === undefined || this.#reported.has(key)) {
        continue;
      }
      this.#reported.add(key);
      log.error(
        { nodeId, logIndex, digest: byNode.get(nodeId), digestOfOthers: verdict.digest },
        'the state of a manager has diverged from the others at the same log index; stopping that manager',
      );
      this.#ports.diverged(nodeId, logIndex, verdict);
    }
  }
}
