import { addAbortSignal, type Readable } from 'node:stream';

import { resolvesWithin } from '@skep/io/timers';
import { SwarmError, tryParseJson } from '@skep/kernel';
import { HOST_RESPONSES, type HostResponse, type HostRequest, type HostStreamOpen } from '@skep/wire';

import { controlsOf, exchangePipe, readPipe, writePipe, type BytePipe } from '../../transport/byte-pipe.ts';
import type { StreamChannel, StreamRequest } from './stream-api.ts';

/** The maximum size of a node's response, such as a container list. */
const RESPONSE_BYTES_MAX = 32 * 1024 * 1024;

interface Streams {
  openStream(request: StreamRequest): Promise<StreamChannel>;
}

/**
 * Client for the containers, images and volumes of any node. It works on every manager, and passes node errors through.
 */
export class HostClient {
  readonly #streams: Streams;

  constructor(streams: Streams) {
    this.#streams = streams;
  }

  /**
   * @throws SwarmError `deadline_exceeded` if the node does not respond in time. The operation may still have
   * succeeded.
   */
  async request<Q extends HostRequest>(
    nodeId: string,
    request: Q,
    timeoutMs: number,
  ): Promise<HostResponse<Q['ask']>> {
    const abort = new AbortController();
    const response = this.read(nodeId, { kind: 'host', question: request }).then((stream) =>
      readResponse(addAbortSignal(abort.signal, stream)),
    );
    if (!(await resolvesWithin(response, timeoutMs))) {
      abort.abort();
      throw new SwarmError(
        'deadline_exceeded',
        `no response within ${String(Math.round(timeoutMs / 1000))} seconds`,
      );
    }
    return parseHostResponse(request, await response);
  }

  /** Reads from a node with backpressure. Destroying the stream cancels the operation on the node. */
  async read(nodeId: string, open: HostStreamOpen): Promise<Readable> {
    return readPipe(pipeOf(await this.open(nodeId, open)));
  }

  /** Writes to a node with backpressure. Resolves when the node has processed the data. */
  async write(nodeId: string, open: HostStreamOpen, source: AsyncIterable<Uint8Array>): Promise<void> {
    await writePipe(pipeOf(await this.open(nodeId, open)), source);
  }

  /** Writes to a node while reading its output, as {@link read} and {@link write} do. */
  async exchange(nodeId: string, open: HostStreamOpen, source: AsyncIterable<Uint8Array>): Promise<Readable> {
    return exchangePipe(pipeOf(await this.open(nodeId, open)), source);
  }

  open(nodeId: string, open: HostStreamOpen): Promise<StreamChannel> {
    return this.#streams.openStream({ kind: 'host', nodeId, open });
  }
}

function pipeOf(channel: StreamChannel): BytePipe {
  return {
    ...controlsOf(channel),
    onData: (callback) => {
      channel.onItem((item) => {
        if (item.type === 'output') {
          callback(item.data);
        }
      });
    },
    send: (data) => channel.send({ type: 'stdin', data }),
    end: () => {
      channel.send({ type: 'stdinEnd' });
    },
  };
}

async function readResponse(stream: AsyncIterable<Buffer>): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream) {
    bytes += chunk.byteLength;
    if (bytes > RESPONSE_BYTES_MAX) {
      throw new SwarmError('too_large', "the node's response is too large");
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

export function parseHostResponse<Q extends HostRequest>(request: Q, text: string): HostResponse<Q['ask']> {
  const parsed = HOST_RESPONSES[request.ask].safeParse(tryParseJson(text));
  if (!parsed.success) {
    throw new SwarmError('data_loss', `invalid response from the node: ${parsed.error.message}`);
  }
  return parsed.data as HostResponse<Q['ask']>;
}
