import { describe, expect, test } from 'vitest';

import { searchLeader, type LeaderResponse } from './leader-search.ts';

/** An unreachable manager. The request hangs until it is aborted. */
const hang = (signal: AbortSignal): Promise<LeaderResponse> =>
  new Promise((_, reject) => {
    signal.addEventListener('abort', () => {
      reject(new Error('given up'));
    });
  });

const managers = [{ nodeId: 'n1', addr: 'h1:2377' }];

describe('searchLeader', () => {
  test('does not wait for an unreachable manager', async () => {
    const signals: AbortSignal[] = [];
    const response = await searchLeader({
      addrs: ['h1', 'h2', 'h3'],
      query: (addr, signal) => {
        signals.push(signal);
        return addr === 'h3' ? Promise.resolve({ leaderAddr: 'h2:2377', managers }) : hang(signal);
      },
      isConclusive: ({ leaderAddr }) => leaderAddr !== undefined,
      signal: new AbortController().signal,
    });
    expect(response).toEqual({ leaderAddr: 'h2:2377', managers });
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, true, true]);
  });

  test('continues after a response that names the old leader', async () => {
    const response = await searchLeader({
      addrs: ['h2', 'h3'],
      query: async (addr) => {
        await Promise.resolve();
        return { leaderAddr: addr === 'h2' ? 'h1:2377' : 'h3:2377', managers };
      },
      isConclusive: ({ leaderAddr }) => leaderAddr !== undefined && leaderAddr !== 'h1:2377',
      signal: new AbortController().signal,
    });
    expect(response?.leaderAddr).toBe('h3:2377');
  });

  test('returns the manager list without a leader, and undefined without any response', async () => {
    const query = (addr: string): Promise<LeaderResponse> =>
      addr === 'h2' ? Promise.resolve({ managers }) : Promise.reject(new Error('refused'));
    const search = { query, isConclusive: () => false, signal: new AbortController().signal };
    expect(await searchLeader({ ...search, addrs: ['h1', 'h2'] })).toEqual({ managers });
    expect(await searchLeader({ ...search, addrs: ['h1', 'h3'] })).toBeUndefined();
    expect(await searchLeader({ ...search, addrs: [] })).toBeUndefined();
  });

  test('stops when aborted', async () => {
    const stop = new AbortController();
    const search = searchLeader({
      addrs: ['h1'],
      query: (_addr, signal) => hang(signal),
      isConclusive: () => true,
      signal: stop.signal,
    });
    stop.abort();
    expect(await search).toBeUndefined();
  });
});
