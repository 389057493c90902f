import { randomBytes } from 'node:crypto';
import { json } from 'node:stream/consumers';

import { expect, test } from 'vitest';

import { type Node } from '@skep/model';
import type { ReadTx } from '@skep/store';
import type { ManagerMessage, StreamPart } from '@skep/wire';

import { readPipe, writePipe } from '../../transport/byte-pipe.ts';
import { STREAM_WINDOW_BYTES, SessionStreams, partBytes } from '../dispatcher/session/session-streams.ts';
import { nodeVolumes } from './node-volumes.ts';

const STAGE = { kind: 'stageVolume', transferId: 't', volume: 'data', format: 'tar' } as const;

type Reply = (part: Partial<StreamPart>) => void;

/** Returns a ready node. `agent` handles each message to it. */
function newNode(agent: (message: ManagerMessage, reply: Reply) => void) {
  const node: Node = {
    id: 'n1',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    spec: { name: 'worker-1', role: 'worker', availability: 'active' },
    status: { state: 'ready', addr: '10.0.0.1' },
    description: {
      hostname: 'worker-1',
      platform: { architecture: 'x86_64', os: 'linux' },
      resources: { nanoCpus: 1, memoryBytes: 1 },
      engine: { version: '1' },
    },
  };
  const tx = { get: () => node, list: () => [node] } as unknown as ReadTx;
  const streams = new SessionStreams((message) => {
    const streamId = 'streamId' in message ? message.streamId : 0;
    agent(message, (part) => {
      setImmediate(() => {
        streams.receive({ ...part, t: 'stream', streamId });
      });
    });
  });
  const view = <T>(fn: (tx: ReadTx) => T): T => fn(tx);
  const volumes = nodeVolumes({ view, openOnNode: (_nodeId, open) => streams.open(open) });
  return { volumes };
}

async function* inChunks(data: Buffer, size: number): AsyncGenerator<Uint8Array> {
  for (let offset = 0; offset < data.byteLength; offset += size) {
    yield await Promise.resolve(data.subarray(offset, offset + size));
  }
}

test('writes a large volume with backpressure', async () => {
  const data = randomBytes(5_000_000);
  const received: Uint8Array[] = [];
  let waiting = 0;
  let most = 0;
  const { volumes } = newNode((message, reply) => {
    if (message.t !== 'stream') {
      return;
    }
    const bytes = partBytes(message);
    if (message.data !== undefined) {
      received.push(message.data);
      waiting += bytes;
      most = Math.max(most, waiting);
      setTimeout(() => {
        waiting -= bytes;
        reply({ credit: bytes });
      }, 1);
    }
    if (message.end === true) {
      reply({ end: true });
    }
  });
  await writePipe(volumes.open('n1', STAGE), inChunks(data, 700_000));
  expect(Buffer.concat(received).equals(data)).toBe(true);
  expect(most).toBeLessThanOrEqual(STREAM_WINDOW_BYTES + 65_536);
});

test("reads a stream to its end, or fails with the node's error", async () => {
  const { volumes } = newNode((message, reply) => {
    if (message.t === 'open') {
      reply({ channel: 'stdout', data: Buffer.from('["a",') });
      reply({ channel: 'stdout', data: Buffer.from('"b"]') });
      reply(message.open.kind === 'host' ? { end: true } : { error: { code: 'not_found', message: 'no' } });
    }
  });
  expect(await json(readPipe(volumes.open('n1', { kind: 'host', question: { ask: 'images' } })))).toEqual([
    'a',
    'b',
  ]);
  await expect(
    readPipe(volumes.open('n1', { kind: 'saveImage', image: 'gone' })).toArray(),
  ).rejects.toMatchObject({ code: 'not_found' });
});

test("passes on the node's error during a write", async () => {
  const { volumes } = newNode((message, reply) => {
    if (message.t === 'open') {
      reply({ error: { code: 'already_exists', message: 'volume data has files in it already' } });
    }
  });
  await expect(
    writePipe(volumes.open('n1', STAGE), inChunks(randomBytes(9_000_000), 100_000)),
  ).rejects.toMatchObject({
    code: 'already_exists',
  });
});
