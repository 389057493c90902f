import { pino } from 'pino';
import { afterEach, describe, expect, test, vi } from 'vitest';

import { SwarmError, decodeCbor } from '@skep/kernel';
import { RPC_TABLE, encodeFrame, type RpcCall } from '@skep/wire';

import type { RpcHandlers } from './rpc-server.ts';
import { RpcLoopback, following } from './testing/rpc-loopback.ts';

const HANDLERS: Partial<RpcHandlers> = {
  findNetwork: () => ({ t: 'network' }),
  setAttachments: () => ({ t: 'attached', places: [] }),
  resolveImage: (_request, { nodeId }) => ({ t: 'named', manifest: nodeId }),
};
const APP = { image: 'app' };
const NETWORK = { network: 'n' };
const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

afterEach(() => {
  vi.useRealTimers();
});

test('no two calls share a path and a tag', () => {
  const calls = Object.values(RPC_TABLE).filter((entry) => 'request' in entry) as RpcCall[];
  const keys = calls.map(({ endpoint, request }) => {
    const { value } = request.shape[endpoint.tag] as { value: string };
    return `${endpoint.path} ${value}`;
  });
  expect(new Set(keys).size).toBe(calls.length);
  expect(keys.join()).not.toContain('undefined');
});

describe('admission', () => {
  test('rejects a clone, except for a session or a join', async () => {
    const loopback = new RpcLoopback(
      { ...HANDLERS, session: () => undefined, join: () => ({}) as never },
      { isClone: () => true },
    );
    ['/session', '/ca/join', '/images/place'].forEach((path) => loopback.dial(path));
    await settle();
    expect(loopback.channels.map(({ isOpen }) => isOpen)).toEqual([true, true, false]);
    expect(loopback.closes).toEqual(['1008 this host is a clone of another node']);
  });

  test("rejects a demoted manager, and selects a manager's stream by its kind", async () => {
    const served: string[] = [];
    const loopback = new RpcLoopback(
      { forward: () => served.push('forward'), relay: () => served.push('relay') },
      { isManager: (nodeId) => nodeId === 'm2' },
    );
    loopback.dial('/channel', 'demoted', { kind: 'forward' });
    [{ kind: 'stream' }, { kind: 'forward' }, {}].forEach((query) => loopback.dial('/channel', 'm2', query));
    await settle();
    expect(served).toEqual(['relay', 'forward', 'forward']);
    expect(loopback.closes).toEqual(['1008 only managers may use this endpoint']);
  });

  test('a follower serves only the calls that need no leader', async () => {
    const client = new RpcLoopback(HANDLERS, following()).client();
    expect(await client.call('findNetwork', NETWORK)).toEqual({ t: 'network' });
    await expect(client.call('setAttachments', { containers: [] })).rejects.toMatchObject({
      code: 'not_leader',
    });
  });
});

describe('errors', () => {
  test('an invalid request is rejected with its field, and logged', async () => {
    const lines: unknown[] = [];
    const log = pino({ base: null, timestamp: false }, { write: (line) => lines.push(JSON.parse(line)) });
    const call = new RpcLoopback(HANDLERS, { log }).client().call('findNetwork', { network: '' });
    await expect(call).rejects.toMatchObject({ code: 'invalid_argument' });
    const err = expect.stringMatching(/^frame refused: network: /) as unknown;
    const msg = 'failed to attach the containers of a node';
    expect(lines).toEqual([{ level: 30, component: 'attachments', nodeId: 'n1', err, msg }]);
  });

  test('an unexpected exception becomes an internal error', async () => {
    const loopback = new RpcLoopback({ findNetwork: () => Promise.reject(new Error('broken')) });
    await expect(loopback.client().call('findNetwork', NETWORK)).rejects.toMatchObject({
      code: 'internal',
      message: 'broken',
    });
  });

  test.each([
    ['path', 'unavailable', {}],
    ['tag', 'unimplemented', { setAttachments: () => ({ t: 'attached' as const, places: [] }) }],
  ])('a call to a manager that lacks the %s fails as %s', async (_, code, handlers) => {
    const call = new RpcLoopback(handlers).client().call('findNetwork', NETWORK);
    await expect(call).rejects.toMatchObject({ code });
  });
});

describe('limits', () => {
  test('a single-request endpoint closes after its response', async () => {
    const loopback = new RpcLoopback(HANDLERS);
    const socket = loopback.dial('/networks/attachments');
    await settle();
    socket.send(encodeFrame({ t: 'network', ...NETWORK }));
    await settle();
    expect(loopback.frames.map((frame) => decodeCbor(frame)).at(-1)).toEqual({ t: 'network' });
    expect(loopback.closes).toEqual(['1000']);
  });

  test('overlapping requests close the connection', async () => {
    const loopback = new RpcLoopback(HANDLERS);
    const socket = loopback.dial('/images/place');
    await settle();
    [1, 2].forEach(() => socket.send(encodeFrame({ t: 'nameImage', ...APP })));
    await settle();
    expect(loopback.closes).toEqual(['1008 only one request at a time is allowed']);
  });

  test.each([
    ['/networks/attachments', 10_000, '1008 timed out waiting for a request'],
    ['/images/place', 900_000, '1000 idle timeout'],
  ])('%s closes an idle connection after %d ms', async (path, idleMs, close) => {
    vi.useFakeTimers();
    const loopback = new RpcLoopback(HANDLERS);
    loopback.dial(path);
    await vi.advanceTimersByTimeAsync(idleMs - 1);
    expect(loopback.closes).toEqual([]);
    await vi.advanceTimersByTimeAsync(1);
    expect(loopback.closes).toEqual([close]);
  });

  test('the client reconnects when a connection has used up its requests', async () => {
    const loopback = new RpcLoopback(HANDLERS);
    const connection = loopback.client('n7').connect();
    for (let count = 0; count <= 1_000; count += 1) {
      expect(await connection.call('resolveImage', APP)).toEqual({ t: 'named', manifest: 'n7' });
    }
    expect(loopback.closes).toEqual(['1008 too many requests; reconnect']);
    connection.close();
  });

  test('a node has at most 64 image connections', async () => {
    const loopback = new RpcLoopback(HANDLERS);
    const sockets = Array.from({ length: 65 }, () => loopback.dial('/images/place'));
    await settle();
    expect(loopback.closes).toEqual(['1013 a node may request at most 64 images at a time']);
    expect(await loopback.client('n2').call('resolveImage', APP)).toMatchObject({ t: 'named' });
    sockets[0]?.close();
    expect(await loopback.client().call('resolveImage', APP)).toMatchObject({ t: 'named' });
    sockets.forEach((socket) => socket.close());
  });
});

describe('client', () => {
  const silent = (): RpcLoopback => new RpcLoopback({ findNetwork: () => new Promise(() => undefined) });

  test('times out, and drops the connection', async () => {
    vi.useFakeTimers();
    const loopback = silent();
    const call = loopback
      .client()
      .call('findNetwork', NETWORK)
      .catch((error: unknown) => error);
    await vi.advanceTimersByTimeAsync(10_000);
    expect(await call).toMatchObject({
      code: 'unavailable',
      message: 'request to manager m1 failed: timed out after 10s',
    });
    expect(loopback.closes).toEqual(['1006']);
  });

  test('gives up when its signal aborts', async () => {
    const loopback = silent();
    const stop = new AbortController();
    const call = loopback.client().call('findNetwork', NETWORK, stop.signal);
    await settle();
    stop.abort();
    await expect(call).rejects.toBeInstanceOf(SwarmError);
    expect(loopback.closes).toEqual(['1006']);
  });
});
