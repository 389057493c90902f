import { duplexPair } from 'node:stream';

import { afterEach, describe, expect, test } from 'vitest';

import { openTunnel } from './byte-tunnel.ts';
import { GrpcClient } from './client.ts';
import { serveGrpc, type GrpcMethod } from './server.ts';
import { GRPC, GrpcError } from './status.ts';

const cleanups: (() => void)[] = [];

function connectTo(methods: Readonly<Record<string, GrpcMethod>>): GrpcClient {
  const [clientSide, serverSide] = duplexPair();
  const server = serveGrpc(serverSide, new Map(Object.entries(methods)));
  const client = new GrpcClient(clientSide);
  cleanups.push(() => {
    client.close();
    server.close();
  });
  return client;
}

afterEach(() => {
  cleanups.splice(0).forEach((end) => end());
});

const echo: GrpcMethod = async ({ messages, send }) => {
  for await (const message of messages) {
    await send(message);
  }
};

describe('gRPC over a duplex stream', () => {
  test('carries unary messages of any size', async () => {
    const client = connectTo({ '/echo': echo });
    for (const size of [0, 1, 100_000, 5_000_000]) {
      const message = Buffer.alloc(size, size % 251);
      expect((await client.unary('/echo', message)).equals(message)).toBe(true);
    }
  });

  test('keeps the messages of concurrent calls apart', async () => {
    const client = connectTo({ '/echo': echo });
    const texts = Array.from({ length: 50 }, (_, index) => `call ${String(index)}`);
    const responses = await Promise.all(texts.map((text) => client.unary('/echo', Buffer.from(text))));
    expect(responses.map(String)).toEqual(texts);
  });

  test('keeps repeated metadata values separate, and escapes non-ASCII values', async () => {
    let seen: unknown;
    const client = connectTo({
      '/look': async ({ metadata, send }) => {
        seen = metadata;
        await send(Buffer.alloc(0));
      },
    });
    const metadata = { followpaths: ['a, b', 'c'], 'dir-name': ['bücher', 'x'] };
    await client.unary('/look', Buffer.alloc(0), { metadata });
    expect(seen).toEqual({
      followpaths: ['a, b', 'c'],
      'dir-name': ['b%C3%BCcher', 'x'],
      'dir-name-encoded': ['1'],
    });
  });

  test('returns unimplemented for an unknown method, and preserves the code and message of an error', async () => {
    const client = connectTo({
      '/refuse': () => Promise.reject(new GrpcError(GRPC.notFound, '100 % weg\nüberall')),
      '/break': () => Promise.reject(new Error('broken')),
    });
    const failureOf = (path: string): Promise<unknown> =>
      client.unary(path, Buffer.alloc(3)).catch((error: unknown) => error);
    expect(await failureOf('/nothing')).toMatchObject({ code: GRPC.unimplemented });
    expect(await failureOf('/refuse')).toMatchObject({ code: GRPC.notFound, message: '100 % weg\nüberall' });
    expect(await failureOf('/break')).toMatchObject({ code: GRPC.unknown, message: 'broken' });
  });

  test('cancelling a call aborts its server-side signal and affects no other call', async () => {
    let onAborted: () => void = () => undefined;
    const aborted = new Promise<void>((resolve) => (onAborted = resolve));
    const client = connectTo({
      '/echo': echo,
      '/wait': ({ signal }) =>
        new Promise((_resolve, reject) => {
          signal.addEventListener('abort', () => {
            onAborted();
            reject(signal.reason as Error);
          });
        }),
    });
    const controller = new AbortController();
    const pending = client.unary('/wait', Buffer.alloc(0), { signal: controller.signal });
    await client.unary('/echo', Buffer.alloc(0));
    controller.abort();
    await expect(pending).rejects.toMatchObject({ code: GRPC.cancelled });
    await aborted;
    expect(String(await client.unary('/echo', Buffer.from('still here')))).toBe('still here');
  });

  test('fails calls when the connection closes', async () => {
    const client = connectTo({ '/wait': () => new Promise(() => undefined) });
    const pending = client.unary('/wait', Buffer.alloc(0));
    setImmediate(() => client.close());
    await expect(pending).rejects.toMatchObject({ name: 'GrpcError' });
    await expect(client.unary('/wait', Buffer.alloc(0))).rejects.toMatchObject({ code: GRPC.unavailable });
  });

  test('tunnels a reverse connection through a call', async () => {
    let response: string | undefined;
    const client = connectTo({
      '/reverse': async (stream) => {
        const reverseClient = new GrpcClient(openTunnel(stream));
        response = String(await reverseClient.unary('/echo', Buffer.from('hello')));
        reverseClient.close();
      },
    });
    const call = client.open('/reverse');
    serveGrpc(openTunnel(call), new Map([['/echo', echo]]));
    await expect.poll(() => response).toBe('hello');
  });
});
