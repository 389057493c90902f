import { expect, test } from 'vitest';

import { DnsForwarder } from './dns-forward.ts';
import type { QueryResolver } from './query-resolver.ts';

const QUERY = Buffer.from('0007010000010000000000000161076578616d706c6500000100 01'.replace(' ', ''), 'hex');

/** Fake resolvers that respond with an RCODE or time out. */
function fakeResolvers(behaviour: Record<string, number | 'silent'>) {
  const queried: string[] = [];
  const time = { nowMs: 0 };
  const queryResolver: QueryResolver = (message, server, { timeoutMs }) => {
    queried.push(server);
    const code = behaviour[server] ?? 'silent';
    if (code === 'silent') {
      time.nowMs += timeoutMs;
      return Promise.reject(new Error('silent'));
    }
    const response = Buffer.from(message);
    response.writeUInt16BE(0x8180 + code, 2);
    return Promise.resolve(response);
  };
  const forwarder = new DnsForwarder(queryResolver, () => time.nowMs);
  const query = async (...servers: string[]): Promise<number> => {
    const response = await forwarder.forward({ message: QUERY, servers, transport: 'udp', timeoutMs: 2000 });
    expect(response.readUInt16BE(0)).toBe(7);
    return response.readUInt16BE(2) & 0x0f;
  };
  return { queried, time, behaviour, query };
}

test.each([2, 4, 5])('tries the next resolver after RCODE %i', async (code) => {
  const { queried, query } = fakeResolvers({ first: code, second: 0 });
  expect(await query('first', 'second')).toBe(0);
  expect(queried).toEqual(['first', 'second']);
  expect(await query('first')).toBe(code);
});

test('treats NXDOMAIN as final', async () => {
  const { queried, query } = fakeResolvers({ first: 3, second: 0 });
  expect(await query('first', 'second')).toBe(3);
  expect(queried).toEqual(['first']);
});

test('tries a resolver last after a timeout, and first again later', async () => {
  const { queried, time, behaviour, query } = fakeResolvers({ second: 0 });
  await query('first', 'second');
  await query('first', 'second');
  expect(time.nowMs).toBe(2000);
  expect(queried).toEqual(['first', 'second', 'second']);
  behaviour['first'] = 0;
  time.nowMs += 30_000;
  await query('first', 'second');
  expect(queried.at(-1)).toBe('first');
});

test('rejects if no resolver responds', async () => {
  const { query } = fakeResolvers({});
  await expect(query('first', 'second')).rejects.toThrow('no resolver responded (silent)');
});
