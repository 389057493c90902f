import { once } from 'node:events';
import { writeSync } from 'node:fs';
import { MessageChannel, Worker } from 'node:worker_threads';

import type { Logger } from 'pino';

import { prepareWorkerModule } from '@skep/io/worker-module';
import {
  SwarmError,
  defined,
  errorMessage,
  fromErrorRecord,
  logFile,
  present,
  type ErrorRecord,
} from '@skep/kernel';

import { BridgedChannels } from '../../transport/bridge/bridged-channel.ts';
import type { ManagerClones } from '../../transport/raft/admission.ts';
import type { TlsMaterial } from '../../transport/tls-options.ts';
import { ProposalWaiters } from './proposal-waiters.ts';
import type {
  CommittedBatch,
  MembershipRequest,
  ProposeOptions,
  RaftHandle,
  RaftStartOptions,
  RaftStatus,
  SnapshotPolicy,
} from './raft-handle.ts';
import {
  packItems,
  unpackEntries,
  type ThreadCommand,
  type ThreadData,
  type ThreadEvent,
  type ThreadRequest,
} from './thread-protocol.ts';

/** The maximum size of a proposal. A snapshot may be larger. */
export const PROPOSAL_BYTES_MAX = 8 * 1024 * 1024;
/** The maximum number of pending proposals. */
const PROPOSALS_MAX = 50_000;
const STOP_TIMEOUT_MS = 10_000;
/** How often the applied index is reported to the thread. Snapshots and backpressure do not need it immediately. */
const REPORT_APPLIED_MS = 10;

type Deferred<T> = { readonly resolve: (value: T) => void; readonly reject: (error: Error) => void };

type RequestBody = ThreadRequest extends infer R ? (R extends ThreadRequest ? Omit<R, 'id'> : never) : never;

/** Creates the main thread's client of a Raft thread. Nothing runs before `start`. */
export function createRaftHandle(options: { readonly logger: Logger }): RaftHandle {
  return new RaftClient(options.logger);
}

class RaftClient implements RaftHandle {
  readonly channels: BridgedChannels;
  readonly #logger: Logger;
  readonly #threadLog = logFile((bytes) => writeSync(2, bytes));
  #worker: Worker | undefined;
  #status: RaftStatus | undefined;
  #starting: Deferred<void> | undefined;
  #failure: SwarmError | undefined;
  #isStopping = false;
  #lastId = 0;
  #lastProposalId = 0;
  #delivered = 0;
  #applied = 0;
  #appliedTimer: NodeJS.Timeout | undefined;
  readonly #requests = new Map<number, Deferred<number>>();
  readonly #proposals = new ProposalWaiters();
  /** The proposals of this event loop iteration. Those of the same term are sent to the thread in one message. */
  #outgoing: Uint8Array[] = [];
  #outgoingFirstId = 0;
  #outgoingTerm: number | undefined;
  /** The ReadIndex request that all reads of this event loop iteration share. */
  #reading: Promise<number> | undefined;
  #onCommitted: ((batch: CommittedBatch) => void) | undefined;
  #onSnapshotNeeded: ((logIndex: number) => Promise<Uint8Array>) | undefined;
  readonly #onStatus: ((status: RaftStatus) => void)[] = [];
  readonly #onFailure: ((error: Error) => void)[] = [];

  constructor(logger: Logger) {
    this.#logger = logger;
    this.channels = new BridgedChannels(logger);
  }

  async start(options: RaftStartOptions): Promise<void> {
    if (this.#worker !== undefined) {
      throw new SwarmError('failed_precondition', 'this Raft client was already started; create a new one');
    }
    const { port1, port2 } = new MessageChannel();
    this.channels.attach(port1);
    const { threadUrl, ...rest } = options;
    const data: ThreadData = { options: rest, channelPort: port2, logLevel: this.#logger.level };
    const worker = new Worker(threadUrl ?? prepareWorkerModule('./thread/raft-thread', import.meta.url), {
      workerData: data,
      transferList: [port2],
      name: 'raft',
    });
    this.#worker = worker;
    worker.on('message', (event: ThreadEvent) => {
      this.#onEvent(event);
    });
    worker.on('error', (error) => {
      this.#fail(
        new SwarmError('internal', `the Raft thread failed: ${errorMessage(error)}`, { cause: error }),
      );
    });
    worker.on('exit', () => {
      this.#fail(new SwarmError('unavailable', 'the Raft thread has exited'));
    });
    await new Promise<void>((resolve, reject) => {
      this.#starting = { resolve, reject };
    });
  }

  #post(command: ThreadCommand, transfer: ArrayBuffer[] = []): void {
    this.#worker?.postMessage(command, transfer);
  }

  #onEvent(event: ThreadEvent): void {
    switch (event.op) {
      case 'started':
        this.#starting?.resolve();
        this.#starting = undefined;
        break;
      case 'log':
        this.#threadLog.write(event.line);
        break;
      case 'failed':
        this.#fail(fromErrorRecord(event.error));
        break;
      case 'committed':
        this.#deliver(event);
        break;
      case 'rejected':
        this.#rejectProposals(event.ids, event.error);
        break;
      case 'answer':
        this.#onResponse(event.id, event.value, event.error);
        break;
      case 'status':
        this.#post({ op: 'statusReceived' });
        this.#setStatus(event.status);
        break;
      case 'snapshotNeeded':
        this.#createSnapshot();
        break;
    }
  }

  #deliver(event: Extract<ThreadEvent, { op: 'committed' }>): void {
    const entries = unpackEntries(event.packed);
    const { snapshot, resolved } = event;
    this.#delivered = entries.at(-1)?.logIndex ?? snapshot?.logIndex ?? this.#delivered;
    this.#onCommitted?.(defined({ entries, snapshot }));
    for (let i = 0; i < resolved.length; i += 2) {
      this.#proposals.resolve(resolved[i] ?? 0, resolved[i + 1] ?? 0);
    }
  }

  #rejectProposals(ids: readonly number[], record: ErrorRecord): void {
    for (const id of ids) {
      this.#proposals.reject(id, fromErrorRecord(record));
    }
  }

  #onResponse(id: number, value: number, error: ErrorRecord | undefined): void {
    const request = this.#requests.get(id);
    this.#requests.delete(id);
    if (error === undefined) {
      request?.resolve(value);
    } else {
      request?.reject(fromErrorRecord(error));
    }
  }

  #setStatus(status: RaftStatus): void {
    this.#status = status;
    for (const callback of this.#onStatus) {
      callback(this.status());
    }
  }

  propose(data: Uint8Array, { timeoutMs, term }: ProposeOptions): Promise<{ readonly logIndex: number }> {
    const error = this.#checkProposal(data);
    if (error !== undefined) {
      return Promise.reject(error);
    }
    this.#lastProposalId += 1;
    const id = this.#lastProposalId;
    if (this.#outgoingTerm !== term) {
      this.#flush();
    }
    if (this.#outgoing.length === 0) {
      this.#outgoingFirstId = id;
      this.#outgoingTerm = term;
      setImmediate(() => {
        this.#flush();
      });
    }
    this.#outgoing.push(data);
    return this.#proposals.add(id, timeoutMs);
  }

  #checkProposal(data: Uint8Array): SwarmError | undefined {
    if (this.#failure !== undefined || this.#worker === undefined) {
      return this.#failure ?? new SwarmError('unavailable', 'the manager is not started');
    }
    if (data.length > PROPOSAL_BYTES_MAX) {
      return new SwarmError(
        'too_large',
        `a change of ${String(data.length)} bytes is too large; the limit is ${String(PROPOSAL_BYTES_MAX)}`,
      );
    }
    return this.#proposals.size >= PROPOSALS_MAX
      ? new SwarmError('resource_exhausted', 'too many changes are waiting to be committed; try again')
      : undefined;
  }

  #flush(): void {
    const items = this.#outgoing;
    if (items.length === 0) {
      return;
    }
    this.#outgoing = [];
    this.#proposals.endBatch();
    const packed = packItems(items);
    const command = {
      op: 'propose',
      firstId: this.#outgoingFirstId,
      packed,
      term: this.#outgoingTerm,
    } as const;
    this.#post(command, [packed.buffer as ArrayBuffer]);
  }

  onCommitted(callback: (batch: CommittedBatch) => void): void {
    this.#onCommitted = callback;
  }

  applied(logIndex: number): void {
    this.#applied = Math.max(this.#applied, logIndex);
    if (this.#appliedTimer === undefined) {
      this.#appliedTimer = setTimeout(() => {
        this.#appliedTimer = undefined;
        this.#post({ op: 'applied', logIndex: this.#applied });
      }, REPORT_APPLIED_MS);
    }
  }

  #createSnapshot(): void {
    const logIndex = this.#applied;
    const respond = (data: Uint8Array | undefined): void => {
      // A copy would double the peak memory. Small buffers share their memory with others.
      const isOwned = data !== undefined && data.byteLength === data.buffer.byteLength;
      this.#post({ op: 'snapshot', logIndex, data }, isOwned ? [data.buffer as ArrayBuffer] : []);
    };
    if (this.#onSnapshotNeeded === undefined) {
      respond(undefined);
      return;
    }
    this.#onSnapshotNeeded(logIndex).then(respond, (error: unknown) => {
      this.#logger.error({ err: error, logIndex }, 'failed to create a snapshot');
      respond(undefined);
    });
  }

  snapshotNeeded(callback: (logIndex: number) => Promise<Uint8Array>): void {
    this.#onSnapshotNeeded = callback;
  }

  #request(body: RequestBody): Promise<number> {
    if (this.#failure !== undefined || this.#worker === undefined) {
      return Promise.reject(this.#failure ?? new SwarmError('unavailable', 'the manager is not started'));
    }
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve, reject) => {
      this.#requests.set(id, { resolve, reject });
      this.#post({ ...body, id });
    });
  }

  readIndex(): Promise<number> {
    if (this.#reading === undefined) {
      // Sent after the last read of this iteration has started, so the result is valid for all of them.
      this.#reading = new Promise((resolve) => setImmediate(resolve)).then(() => {
        this.#reading = undefined;
        return this.#request({ op: 'readIndex' });
      });
    }
    return this.#reading;
  }

  status(): RaftStatus {
    const status = present(this.#status, 'Raft status before the start');
    return {
      ...status,
      commit: Math.max(status.commit, this.#delivered),
      applied: Math.max(status.applied, this.#applied),
    };
  }

  onStatus(callback: (status: RaftStatus) => void): void {
    this.#onStatus.push(callback);
  }

  onFailure(callback: (error: Error) => void): void {
    this.#onFailure.push(callback);
  }

  async changeMembership(request: MembershipRequest): Promise<void> {
    await this.#request({ op: 'changeMembership', request });
  }

  async transferLeadership(nodeId?: string): Promise<void> {
    await this.#request({ op: 'transfer', nodeId });
  }

  admit(nodeIds: readonly string[], clones: ManagerClones): void {
    this.#post({ op: 'admit', nodeIds, clones });
  }

  setSnapshotPolicy(policy: SnapshotPolicy): void {
    this.#post({ op: 'setSnapshotPolicy', policy });
  }

  async setAddress(addr: string): Promise<void> {
    await this.#request({ op: 'setAddress', addr });
  }

  async setTls(tls: TlsMaterial): Promise<void> {
    await this.#request({ op: 'setTls', tls });
  }

  async setKeyEncryptionKey(key: Uint8Array | undefined): Promise<void> {
    await this.#request({ op: 'setKeyEncryptionKey', key });
  }

  async stop(): Promise<void> {
    const worker = this.#worker;
    if (worker === undefined || this.#isStopping) {
      return;
    }
    this.#isStopping = true;
    const ended = once(worker, 'exit');
    const timeout = setTimeout(() => {
      this.#logger.warn('the Raft thread did not stop in time; terminating it');
      void worker.terminate();
    }, STOP_TIMEOUT_MS);
    await this.#request({ op: 'stop' }).catch(() => undefined);
    // The thread exits after it has closed everything, so no work is interrupted.
    await ended;
    clearTimeout(timeout);
    this.channels.detach();
  }

  /** Rejects all pending requests and proposals. */
  #fail(error: SwarmError): void {
    if (this.#failure !== undefined) {
      return;
    }
    this.#failure = error;
    this.#starting?.reject(error);
    this.#proposals.rejectAll(error);
    for (const request of this.#requests.values()) {
      request.reject(error);
    }
    this.#requests.clear();
    this.channels.detach();
    if (!this.#isStopping && this.#starting === undefined) {
      for (const callback of this.#onFailure) {
        callback(error);
      }
    }
    if (!this.#isStopping) {
      void this.#worker?.terminate();
    }
  }
}
