import type { IncomingMessage, ServerResponse } from 'node:http';

import { readBody } from '@skep/io/http';
import { sleep } from '@skep/io/timers';
import { SwarmError, errorMessage } from '@skep/kernel';

import type { LocalVolumes } from '../../engine/volume/local/local-volumes.ts';
import type { VolumeSet } from '../../engine/volume/local/set/volume-set.ts';
import { HEADERS } from '../transfer/transfer-protocol.ts';
import {
  KEEPALIVE_MS,
  POLL_BYTES_MAX,
  Poll,
  SNAPSHOT_INTERVAL_MS,
  regression,
  type Update,
} from './replication-protocol.ts';
import { sendSnapshot } from './send-snapshot.ts';
import { SetHistory, type SetState } from './set-history.ts';

/** Limits the effect of different clock rates on the age of a state, and lets the standby use a renewed certificate. */
const POLL_MS = 300_000;

interface Exchange {
  readonly poll: Poll;
  readonly term: number;
  readonly receivedAtMs: number;
  readonly response: ServerResponse;
  readonly signal: AbortSignal;
}

export const notServed = (): SwarmError =>
  new SwarmError('unavailable', 'this node does not serve the volume set to the standby');

/** Serves the snapshots of one set to its standbys. */
export class SetPrimary {
  readonly #set: VolumeSet;
  readonly #history: SetHistory;
  /** The open request of each standby. */
  readonly #polls = new Map<string, { readonly abort: AbortController; readonly done: Promise<unknown> }>();
  /** By node ID. While a standby is ahead, no snapshot is taken: a higher sequence number would hide that. */
  readonly #regressions = new Map<string, { readonly term: number; readonly error: SwarmError }>();
  #snapshotError: string | undefined;

  constructor(volumes: LocalVolumes, set: VolumeSet) {
    this.#set = set;
    this.#history = new SetHistory(volumes, set);
  }

  /** Why the last attempt to take a snapshot failed. */
  get error(): string | undefined {
    return this.#snapshotError;
  }

  get sequence(): number {
    return this.#history.sequence;
  }

  prune(): Promise<void> {
    return this.#history.prune();
  }

  /** Ends the open requests. The standbys repeat them, and then see the current role. */
  async disconnect(): Promise<void> {
    const polls = [...this.#polls.values()];
    polls.forEach(({ abort }) => abort.abort(notServed()));
    await Promise.allSettled(polls.map(({ done }) => done));
    this.#snapshotError = undefined;
  }

  /** Does not end the response. */
  async serve(nodeId: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const poll = Poll.parse(JSON.parse((await readBody(request, POLL_BYTES_MAX)) ?? ''));
    const { role } = this.#set.record;
    if (role.type !== 'primary' || !role.standbyIds.includes(nodeId)) {
      throw notServed();
    }
    const abort = new AbortController();
    response.once('close', () => abort.abort(notServed()));
    this.#polls.get(nodeId)?.abort.abort(notServed());
    const exchange = {
      poll,
      response,
      term: role.term,
      receivedAtMs: performance.now(),
      signal: abort.signal,
    };
    const done = this.#respond(nodeId, exchange);
    this.#polls.set(nodeId, { abort, done });
    try {
      await done;
    } finally {
      if (this.#polls.get(nodeId)?.done === done) {
        this.#polls.delete(nodeId);
      }
    }
  }

  async #respond(nodeId: string, exchange: Exchange): Promise<void> {
    const { poll, term, receivedAtMs, response, signal } = exchange;
    await this.#set.ensureMounted();
    this.#checkRegression(nodeId, exchange);
    // Before the headers: the standby takes them as the sign that this node knows what it has.
    await this.#history.confirm(nodeId, poll.newest?.name);
    response.writeHead(200, { trailer: HEADERS.error }).flushHeaders();
    let sinceMs = poll.isUrgent ? receivedAtMs : receivedAtMs - SNAPSHOT_INTERVAL_MS;
    while (performance.now() - receivedAtMs < POLL_MS) {
      signal.throwIfAborted();
      const state = await this.#stateSince(sinceMs, term, response);
      if (state.snapshot.manifest.name !== poll.newest?.name) {
        await this.#send(state, exchange);
        return;
      }
      this.#write(state, exchange);
      await this.#history.prune();
      await sleep(state.monotonicMs + SNAPSHOT_INTERVAL_MS - performance.now(), { signal });
      sinceMs = Math.max(state.monotonicMs + 1, performance.now() - SNAPSHOT_INTERVAL_MS);
    }
  }

  #checkRegression(nodeId: string, { poll, term }: Exchange): void {
    const { role } = this.#set.record;
    const error = regression(poll.newest, { term, sequence: this.#history.sequence });
    this.#regressions.delete(nodeId);
    if (error !== undefined) {
      this.#regressions.set(nodeId, { term, error });
    }
    for (const [id, found] of this.#regressions) {
      if (found.term === term && role.type === 'primary' && role.standbyIds.includes(id)) {
        throw found.error;
      }
    }
  }

  async #stateSince(sinceMs: number, term: number, response: ServerResponse): Promise<SetState> {
    const keepalive = setInterval(() => response.write('\n'), KEEPALIVE_MS);
    try {
      const state = await this.#history.stateSince(sinceMs, term);
      this.#snapshotError = undefined;
      return state;
    } catch (error) {
      this.#snapshotError = errorMessage(error);
      throw error;
    } finally {
      clearInterval(keepalive);
    }
  }

  #write(state: SetState, { receivedAtMs, response }: Exchange, snapshot?: Update['snapshot']): void {
    const elapsedMs = state.monotonicMs - receivedAtMs;
    const update: Update = { atMs: state.atMs, elapsedMs, keep: this.#history.bases(), snapshot };
    response.write(`${JSON.stringify(update)}\n`);
  }

  async #send(state: SetState, exchange: Exchange): Promise<void> {
    const { poll, response, signal } = exchange;
    const { snapshots } = this.#set;
    const { manifest } = state.snapshot;
    signal.throwIfAborted();
    const base = poll.bases.find((name) => name !== manifest.name && snapshots.find(name) !== undefined);
    const unpin = snapshots.pin(manifest.name, base ?? '');
    try {
      this.#write(state, exchange, { manifest, base });
      const parent = base === undefined ? undefined : snapshots.subvolume(base);
      await sendSnapshot({ path: snapshots.subvolume(manifest.name), parent }, response, signal);
    } finally {
      unpin();
    }
  }
}
