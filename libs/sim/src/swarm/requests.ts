import type { UpdateContext } from '@skep/controlplane';
import { isSwarmError } from '@skep/kernel';
import type { WriteTx } from '@skep/store';

import type { EventQueue } from '../core/event-queue.ts';
import type { TraceHash } from '../core/trace-hash.ts';
import type { SimManager } from './sim-manager.ts';

/** A user's change to the store. */
export type Command = (tx: WriteTx) => unknown;

/** The actor and ID of a request. */
export type UserContext = Pick<UpdateContext<never>, 'actor' | 'requestId'>;

/** The part of the swarm world that requests need. */
export interface RequestsContext {
  readonly queue: EventQueue;
  readonly trace: TraceHash;
  anyLeader(): SimManager | undefined;
  guard(work: Promise<unknown>): void;
}

const RETRY_MS = 250;

/** Sends user requests to the managers and counts the acknowledgements. */
export class Requests {
  readonly #world: RequestsContext;
  #count = 0;
  #acknowledgedCount = 0;
  #settledCount = 0;

  constructor(world: RequestsContext) {
    this.#world = world;
  }

  get acknowledgedCount(): number {
    return this.#acknowledgedCount;
  }

  /** Whether no request is in flight. */
  get areSettled(): boolean {
    return this.#settledCount === this.#count;
  }

  /** Sends a command to any manager that considers itself the leader. Returns whether it was acknowledged. */
  async command(command: Command): Promise<boolean> {
    const leader = this.#world.anyLeader();
    return leader !== undefined && (await this.asUser((context) => leader.replica.update(context, command)));
  }

  /** Runs a change as a user. Returns whether it was acknowledged. */
  async asUser(change: (context: UserContext) => Promise<unknown>): Promise<boolean> {
    this.#count += 1;
    const requestId = `user-${String(this.#count)}`;
    try {
      await change({ actor: { name: 'user', from: 'sim', via: 'system' }, requestId });
      this.#acknowledgedCount += 1;
      return true;
    } catch (error) {
      if (!isSwarmError(error)) {
        throw error;
      }
      this.#world.trace.record(requestId, error.code);
      return false;
    } finally {
      this.#settledCount += 1;
    }
  }

  /** Retries a command until it is acknowledged. */
  retryUntilAcknowledged(command: Command, onDone: () => void): void {
    let isDone = false;
    const attempt = (): void => {
      if (isDone) {
        return;
      }
      this.#world.guard(
        this.command(command).then((isOk) => {
          if (isOk && !isDone) {
            isDone = true;
            onDone();
          }
        }),
      );
      this.#world.queue.after(RETRY_MS, attempt);
    };
    attempt();
  }
}
