import { resolvesWithin, sleep } from '@skep/io/timers';
import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';
import type { HostResponse, StandbySnapshot } from '@skep/wire';
import type { Logger } from 'pino';

import type { NodeTls } from '../../cluster/identity-store.ts';
import type { Manifest } from '../../engine/volume/local/set/set-record.ts';
import type { VolumeSet } from '../../engine/volume/local/set/volume-set.ts';
import { sourceNode } from '../../images/node-identity.ts';
import { TransferClient } from '../transfer/transfer-client.ts';
import { PollResponse } from './poll-response.ts';
import { receiveSnapshot } from './receive-snapshot.ts';
import { SETS_PATH, SNAPSHOTS_MAX, regression, type Poll, type Update } from './replication-protocol.ts';

const RESPONSE_MS = 800;
const RETRY_MS = { first: 250, max: 4_000, afterFullCopy: 30_000 } as const;

interface Primary {
  readonly nodeId: string;
  readonly addr: string;
}

/** The primary had the state of a snapshot at `atMs`, which was at or after `monotonicMs` on this node. */
interface Confirmation {
  readonly name: string;
  readonly atMs: number;
  readonly monotonicMs: number;
}

/** A request of the leader to reach the primary's current state. */
interface Pass {
  readonly id: string;
  readonly done: PromiseWithResolvers<void>;
  /** `received`: this node has the state, but the primary does not know that yet. */
  phase: 'requested' | 'received' | 'ended';
  bytes: number;
}

export interface StandbyPorts {
  readonly identity: () => Promise<NodeTls>;
  readonly log: Logger;
}

/** Keeps the snapshots of one set up to date with those of its primary. */
export class SetStandby {
  readonly #set: VolumeSet;
  readonly #ports: StandbyPorts;
  #following:
    | { readonly primary: Primary; readonly stop: AbortController; readonly done: Promise<void> }
    | undefined;
  /** Ends the current request or the pause after it. */
  #interrupt = new AbortController();
  #confirmation: Confirmation | undefined;
  #pass: Pass | undefined;
  #receivedBytes: number | undefined;
  #error: string | undefined;
  /** The last incremental stream could not be applied. */
  #needsFullCopy = false;

  constructor(set: VolumeSet, ports: StandbyPorts) {
    this.#set = set;
    this.#ports = ports;
  }

  get error(): string | undefined {
    return this.#error;
  }

  get receivedBytes(): number | undefined {
    return this.#receivedBytes;
  }

  /** The newest complete snapshot. */
  snapshot(): (StandbySnapshot & { readonly manifest: Manifest }) | undefined {
    const [newest] = this.#set.snapshots.list();
    if (newest === undefined) {
      return undefined;
    }
    const { manifest, confirmed } = newest;
    if (this.#confirmation?.name !== manifest.name) {
      // Only this node's wall clock spans a restart. If it was set back, the age is unknown.
      const ageMs = Date.now() - confirmed.localMs;
      const monotonicMs = performance.now() - (ageMs < 0 ? Date.now() : ageMs);
      this.#confirmation = { name: manifest.name, atMs: confirmed.atMs, monotonicMs };
    }
    const { atMs, monotonicMs } = this.#confirmation;
    const volumes = manifest.members.map(({ name }) => name);
    return {
      manifest,
      volumes,
      term: manifest.term,
      atMs,
      ageMs: Math.max(0, performance.now() - monotonicMs),
    };
  }

  /** Follows a primary, or none. When it resolves, nothing is received from the previous one. */
  async follow(primary: Primary | undefined): Promise<void> {
    const previous = this.#following;
    if (previous?.primary.nodeId === primary?.nodeId && previous?.primary.addr === primary?.addr) {
      return;
    }
    this.#following = undefined;
    previous?.stop.abort();
    await previous?.done;
    this.#error = undefined;
    this.#endPass(this.#pass, new SwarmError('unavailable', 'the role of the standby has changed'));
    if (primary !== undefined) {
      const stop = new AbortController();
      this.#following = { primary, stop, done: this.#run(primary, stop.signal) };
    }
  }

  /** Stops, and stores the time of the snapshot. That is not done for each confirmation, so an idle set writes nothing. */
  async close(): Promise<void> {
    await this.follow(undefined);
    const snapshot = this.snapshot();
    if (snapshot !== undefined && snapshot.atMs !== this.#set.snapshots.list()[0]?.confirmed.atMs) {
      const confirmed = { atMs: snapshot.atMs, localMs: Date.now() - snapshot.ageMs };
      await this.#set.snapshots.save({ manifest: snapshot.manifest, confirmed });
    }
  }

  /** Starts a pass or follows it. A failure is reported once; the next request starts the pass again. */
  async sync(passId: string): Promise<HostResponse<'syncSet'>> {
    if (this.#pass?.id !== passId) {
      if (this.#following === undefined) {
        throw new SwarmError(
          'failed_precondition',
          `the standby of volume set ${this.#set.id} has no primary`,
        );
      }
      this.#endPass(this.#pass, new SwarmError('unavailable', 'a newer request replaced this one'));
      this.#pass = { id: passId, done: Promise.withResolvers(), phase: 'requested', bytes: 0 };
      if (this.#receivedBytes === undefined) {
        this.#interrupt.abort();
      }
    }
    const pass = this.#pass;
    try {
      const isDone = await resolvesWithin(pass.done.promise, RESPONSE_MS);
      return { isDone, bytes: pass.bytes + (isDone ? 0 : (this.#receivedBytes ?? 0)) };
    } catch (error) {
      this.#pass = this.#pass === pass ? undefined : this.#pass;
      throw error;
    }
  }

  #endPass(pass: Pass | undefined, error?: unknown): void {
    if (pass !== undefined) {
      pass.phase = 'ended';
      pass.done.promise.catch(() => undefined);
      if (error === undefined) {
        pass.done.resolve();
      } else {
        pass.done.reject(error);
      }
    }
  }

  async #run(primary: Primary, stopped: AbortSignal): Promise<void> {
    let retryMs: number = RETRY_MS.first;
    while (!stopped.aborted) {
      const interrupt = new AbortController();
      const stop = (): void => interrupt.abort();
      this.#interrupt = interrupt;
      stopped.addEventListener('abort', stop);
      const pass = this.#pass?.phase === 'ended' ? undefined : this.#pass;
      try {
        await this.#poll(primary, pass, interrupt.signal);
        retryMs = RETRY_MS.first;
      } catch (error) {
        if (!interrupt.signal.aborted) {
          this.#fail(error, pass);
          const isWaitedFor = this.#pass !== undefined && this.#pass.phase !== 'ended';
          await sleep(isWaitedFor ? 0 : this.#pauseMs(error, retryMs), { signal: interrupt.signal });
          retryMs = Math.min(2 * retryMs, RETRY_MS.max);
        }
      } finally {
        stopped.removeEventListener('abort', stop);
        interrupt.abort();
      }
    }
  }

  /** Each attempt to receive a stream that does not fit or cannot be applied reads it on the primary again. */
  #pauseMs(error: unknown, retryMs: number): number {
    const isCostly = isSwarmError(error, 'resource_exhausted') || this.#needsFullCopy;
    return isCostly && retryMs === RETRY_MS.max ? RETRY_MS.afterFullCopy : retryMs;
  }

  #fail(error: unknown, pass: Pass | undefined): void {
    const message = errorMessage(error);
    if (message !== this.#error) {
      this.#ports.log.warn({ setId: this.#set.id, err: message }, 'failed to replicate a volume set');
    }
    this.#error = message;
    this.#endPass(pass, isSwarmError(error) ? error : new SwarmError('internal', message));
  }

  /** `pass` was requested before this call. */
  async #poll(primary: Primary, pass: Pass | undefined, signal: AbortSignal): Promise<void> {
    const set = this.#set;
    await set.ensureMounted();
    const manifests = set.snapshots.list().map(({ manifest }) => manifest);
    const [newest] = manifests;
    const poll: Poll = {
      newest: newest && { name: newest.name, term: newest.term, sequence: newest.sequence },
      bases: this.#needsFullCopy ? [] : manifests.slice(0, SNAPSHOTS_MAX).map(({ name }) => name),
      isUrgent: pass?.phase === 'requested',
    };
    const node = sourceNode(primary, await this.#ports.identity(), () => Date.now());
    const client = new TransferClient(node, { transferId: SETS_PATH, volume: set.id }, signal);
    const sentAtMs = performance.now();
    const body = Buffer.from(JSON.stringify(poll));
    const response = new PollResponse(
      client,
      await client.request({ method: 'POST', resource: 'poll', body }),
    );
    if (pass?.phase === 'received') {
      this.#endPass(pass);
    }
    for (
      let update = await response.nextUpdate();
      update !== undefined;
      update = await response.nextUpdate()
    ) {
      const name = update.snapshot?.manifest.name ?? newest?.name ?? '';
      const monotonicMs = Math.min(sentAtMs + update.elapsedMs, performance.now());
      const confirmation = { name, atMs: update.atMs, monotonicMs };
      if (update.snapshot !== undefined) {
        await this.#receive(update.snapshot, confirmation, response);
      }
      this.#confirmation = confirmation;
      this.#error = undefined;
      if (pass?.phase === 'requested') {
        pass.phase = 'received';
      }
      const { keep } = update;
      await set.snapshots.retain((each) => each === name || keep.includes(each));
      if (update.snapshot !== undefined) {
        return;
      }
      this.#endPass(pass);
    }
  }

  async #receive(
    { manifest, base }: NonNullable<Update['snapshot']>,
    { atMs, monotonicMs }: Confirmation,
    response: PollResponse,
  ): Promise<void> {
    const { snapshots } = this.#set;
    const refusal = regression(snapshots.list()[0]?.manifest, {
      ...manifest,
      sequence: manifest.sequence - 1,
    });
    if (refusal !== undefined || snapshots.find(manifest.name) !== undefined) {
      throw refusal ?? new SwarmError('invalid_argument', 'the primary sent a snapshot that the standby has');
    }
    const unpin = snapshots.pin(manifest.name);
    this.#receivedBytes = 0;
    try {
      await receiveSnapshot(
        this.#set,
        manifest.name,
        response.stream(),
        (bytes) => (this.#receivedBytes = bytes),
      );
      const localMs = Math.floor(Date.now() - (performance.now() - monotonicMs));
      await snapshots.save({ manifest, confirmed: { atMs, localMs } });
      this.#needsFullCopy = false;
      if (this.#pass !== undefined && this.#pass.phase !== 'ended') {
        this.#pass.bytes += this.#receivedBytes;
      }
    } catch (error) {
      this.#needsFullCopy ||=
        base !== undefined && isSwarmError(error) && error.details['isRejected'] === true;
      await snapshots.remove(manifest.name).catch(() => undefined);
      throw error;
    } finally {
      this.#receivedBytes = undefined;
      unpin();
    }
  }
}
