import { SwarmError } from '@skep/kernel';
import type { RaftNode } from '@skep/raft';

/** The retry interval of a read, because the request or the response may be lost. */
const RETRY_TICKS = 10;
const TIMEOUT_TICKS = 100;

/** Linearizable reads (ReadIndex) that wait for the leader's confirmation. */
export class ReadRequests {
  readonly #node: RaftNode;
  readonly #respond: (id: number, logIndex: number, error?: unknown) => void;
  /** The ticks waited so far, by request ID. */
  readonly #waiting = new Map<number, number>();

  constructor(node: RaftNode, respond: (id: number, logIndex: number, error?: unknown) => void) {
    this.#node = node;
    this.#respond = respond;
  }

  add(id: number): void {
    this.#waiting.set(id, 0);
    this.#send(id);
  }

  #send(id: number): void {
    const result = this.#node.readIndex(id);
    if (!result.ok && result.error.code === 'resource_exhausted') {
      this.#waiting.delete(id);
      this.#respond(id, 0, result.error);
    }
  }

  onConfirmed(id: number, logIndex: number): void {
    if (this.#waiting.delete(id)) {
      this.#respond(id, logIndex);
    }
  }

  /** Retries all reads after a leader change, because the old leader has dropped them. */
  retry(): void {
    for (const id of this.#waiting.keys()) {
      this.#send(id);
    }
  }

  tick(): void {
    for (const [id, ticks] of this.#waiting) {
      this.#waiting.set(id, ticks + 1);
      if (ticks >= TIMEOUT_TICKS) {
        this.#waiting.delete(id);
        this.#respond(id, 0, new SwarmError('unavailable', 'the cluster has no leader with a quorum'));
      } else if (ticks > 0 && ticks % RETRY_TICKS === 0) {
        this.#send(id);
      }
    }
  }
}
