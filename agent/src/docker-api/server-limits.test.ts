import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { Harness } from './testing/harness.ts';

let harness: Harness;

beforeEach(async () => {
  harness = await Harness.start();
});

afterEach(() => harness.stop());

const request = (line: string, headers = ''): string => `${line} HTTP/1.1\r\nHost: docker\r\n${headers}\r\n`;

/** Sends the requests in one write. `closed` resolves to the status codes of the responses. */
function pipeline(...requests: readonly string[]): { socket: Socket; closed: Promise<string[]> } {
  const socket = connect(harness.socketPath).on('error', () => undefined);
  let text = '';
  socket.on('data', (chunk: Buffer) => (text += chunk.toString())).write(requests.join(''));
  const closed = new Promise<string[]>((resolve) => {
    socket.once('close', () => resolve(text.match(/(?<=HTTP\/1\.1 )\d+/g) ?? []));
  });
  return { socket, closed };
}

const ATTACH = request('POST /containers/missing/attach?stream=1&stdout=1');

test('a pipelined request that hijacks the connection waits for the previous response', async () => {
  expect(await pipeline(request('GET /_ping'), ATTACH).closed).toEqual(['200', '404']);
});

test('a hijack after a response that Node generates does not crash the process', async () => {
  await pipeline(request('GET /_ping', 'Expect: other\r\n'), ATTACH).closed;
  expect((await harness.call('GET', '/_ping')).status).toBe(200);
});

test('pipelined streams do not outlive their connection', async () => {
  const unsubscribe = vi.fn();
  const subscribe = vi.spyOn(harness.engine.events, 'subscribe').mockReturnValue(unsubscribe);
  const { socket } = pipeline(request('GET /events').repeat(3));
  await once(socket, 'data');
  socket.destroy();
  await vi.waitFor(() => expect(unsubscribe).toHaveBeenCalled(), { timeout: 10_000 });
  expect(subscribe).toHaveBeenCalledOnce();
});

test('a connection with too many pipelined requests is closed', async () => {
  expect((await pipeline(request('GET /events').repeat(100)).closed).length).toBeLessThan(2);
});

test.each(['/containers/json?all=1&', '/networks?', '/volumes?'])(
  'a filter with catastrophic backtracking is interrupted in %s',
  async (path) => {
    const name = 'a'.repeat(30);
    await harness.call('POST', `/containers/create?name=${name}`, { body: { Image: 'busybox' } });
    await harness.call('POST', '/networks/create', { body: { Name: name } });
    await harness.call('POST', '/volumes/create', { body: { Name: name } });
    const filters = encodeURIComponent(JSON.stringify({ name: ['(.|.|.)*!'] }));
    expect(await harness.call('GET', `${path}filters=${filters}`)).toMatchObject({
      status: 400,
      json: { message: "filter 'name' is too slow to match; use a simpler value" },
    });
  },
);
