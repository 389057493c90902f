import { text } from 'node:stream/consumers';

import { SwarmError } from '@skep/kernel';
import type { HostResponse, HostRequest, HostStreamOpen } from '@skep/wire';

import { parseHostResponse } from '../../../cluster/broker/host-client.ts';
import type { NodeVolumes } from '../../../cluster/broker/node-volumes.ts';
import { readPipe, writePipe, type BytePipe } from '../../../transport/byte-pipe.ts';

const REQUEST_TIMEOUT_MS = 60_000;

/** Streams to and from agents that end when the signal aborts. */
export class NodeClient {
  readonly #nodes: NodeVolumes;
  readonly #signal: AbortSignal | undefined;

  constructor(nodes: NodeVolumes, signal: AbortSignal | undefined) {
    this.#nodes = nodes;
    this.#signal = signal;
  }

  async request<Q extends HostRequest>(nodeId: string, request: Q): Promise<HostResponse<Q['ask']>> {
    const output = readPipe(this.#open(nodeId, { kind: 'host', question: request }));
    const timer = setTimeout(() => {
      const seconds = String(REQUEST_TIMEOUT_MS / 1000);
      output.destroy(
        new SwarmError('deadline_exceeded', `listing ${request.ask} timed out after ${seconds}s`),
      );
    }, REQUEST_TIMEOUT_MS);
    try {
      return parseHostResponse(request, await text(output));
    } finally {
      clearTimeout(timer);
    }
  }

  read(nodeId: string, request: HostStreamOpen): AsyncIterable<Uint8Array> {
    return readPipe(this.#open(nodeId, request));
  }

  async write(nodeId: string, request: HostStreamOpen, source: AsyncIterable<Uint8Array>): Promise<void> {
    await writePipe(this.#open(nodeId, request), source);
  }

  /** Sends all of `input`, ends that direction, and then yields the output. */
  async *exchange(
    nodeId: string,
    request: HostStreamOpen,
    input: Iterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array, void, void> {
    const pipe = this.#open(nodeId, request);
    const state = { isClosed: false, wake: (): void => undefined };
    const output = readPipe({
      ...pipe,
      onClose: (callback) => {
        pipe.onClose((error) => {
          state.isClosed = true;
          state.wake();
          callback(error);
        });
      },
    });
    pipe.onDrain(() => {
      state.wake();
    });
    try {
      for (const data of input) {
        const drained = new Promise<void>((resolve) => {
          state.wake = resolve;
        });
        if (state.isClosed) {
          break;
        }
        if (data.byteLength > 0 && !pipe.send(new Uint8Array(data))) {
          await drained;
        }
      }
      pipe.end();
      yield* output as AsyncIterable<Uint8Array>;
    } finally {
      output.destroy();
    }
  }

  #open(nodeId: string, request: HostStreamOpen): BytePipe {
    const signal = this.#signal;
    signal?.throwIfAborted();
    const pipe = this.#nodes.open(nodeId, request);
    let onClose: ((error?: SwarmError) => void) | undefined;
    const finish = (error?: SwarmError): void => {
      signal?.removeEventListener('abort', abort);
      const callback = onClose;
      onClose = undefined;
      callback?.(error);
    };
    const abort = (): void => {
      finish(new SwarmError('unavailable', 'the operation was cancelled'));
      pipe.close();
    };
    signal?.addEventListener('abort', abort);
    return {
      ...pipe,
      onClose: (callback) => {
        onClose = callback;
        pipe.onClose(finish);
      },
      close: () => {
        signal?.removeEventListener('abort', abort);
        pipe.close();
      },
    };
  }
}
