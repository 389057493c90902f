import { Readable } from 'node:stream';

import type { LogsServerFrame } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import type { LogSearchProgress } from '@skep/wire';
import { afterEach, describe, expect, test, vi } from 'vitest';

import type { SearchTarget } from '../src/ws/log-search-node.ts';
import { LogSearch, type Search } from '../src/ws/log-search.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

afterEach(() => {
  vi.useRealTimers();
});

/** A node whose responses the test writes. */
function node(
  name: string,
  error?: SwarmError,
): SearchTarget & { stream: Readable; report: (fromNs: string, times: string[], rest?: object) => void } {
  const stream = new Readable({ read: () => undefined });
  return {
    node: name,
    tasks: [{ id: name, service: 'web', slot: 1, nodeId: name, node: name, version: 1 }],
    stream,
    search: () => (error === undefined ? Promise.resolve(stream) : Promise.reject(error)),
    report: (fromNs, times, rest) => {
      const lines = times.map(
        (tsNs) =>
          ({
            log: 0,
            tsNs,
            stream: 'stdout',
            level: null,
            text: '',
            marks: [],
          }) satisfies LogSearchProgress['lines'][0],
      );
      const progress = {
        startedAtMs: 9_000,
        lines,
        fromNs,
        searchedFromNs: fromNs,
        isPageFull: false,
        failures: [],
        ...rest,
      };
      stream.push(`${JSON.stringify(progress)}\n`);
    },
  };
}

function run(
  targets: readonly SearchTarget[],
  request: Partial<Search> = {},
): { search: LogSearch; done: Promise<void>; times: () => string[]; page: () => unknown } {
  const frames: LogsServerFrame[] = [];
  const frame: Search = { t: 'search', select: {}, filter: { pattern: 'x' }, limit: 10, ...request };
  const search = new LogSearch(frame, (response) => frames.push(response));
  return {
    search,
    done: search.run({
      startedAtMs: 10_000,
      tasks: targets.flatMap(({ tasks }) => tasks),
      targets,
      gaps: [],
    }),
    times: () => frames.flatMap((each) => (each.t === 'found' ? each.b.map(([tsNs]) => tsNs) : [])),
    page: () => frames.find(({ t }) => t === 'page'),
  };
}

describe('log search', () => {
  test('sends a match once every node has passed its time, and names the node that reached the time limit', async () => {
    const [a, b] = [node('a'), node('b')];
    const { done, times, page } = run([a, b]);
    a.report('0', ['90', '50', '10']);
    a.stream.push(null);
    b.report('60', ['70']);
    await vi.waitFor(() => expect(times()).toEqual(['90', '70']));
    expect(page()).toBeUndefined();
    b.report('30', []);
    b.stream.push(null);
    await done;
    expect(times()).toEqual(['90', '70', '50']);
    expect(page()).toMatchObject({
      nextNs: '30',
      followFromMs: 7_000,
      gaps: [{ code: 'timeLimit', node: 'b' }],
    });
  });

  test('names each node and log that was not searched, and delivers the rest', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    const good = node('good');
    const failing = (['unavailable', 'unimplemented', 'resource_exhausted'] as const).map((code) =>
      node(code, new SwarmError(code, code)),
    );
    const { done, times, page } = run([good, node('silent'), ...failing]);
    good.report('0', ['5'], { failures: [{ log: 0, code: 'unimplemented', message: '' }] });
    good.stream.push(null);
    await new Promise((resolve) => good.stream.once('close', resolve));
    await vi.advanceTimersByTimeAsync(5_000);
    await done;
    expect(times()).toEqual(['5']);
    const { gaps } = page() as Extract<LogsServerFrame, { t: 'page' }>;
    expect(Object.fromEntries(gaps.map((gap) => [gap.node, gap.code]))).toEqual({
      good: 'unreadable',
      silent: 'unreachable',
      unavailable: 'unreachable',
      unimplemented: 'failed',
      resource_exhausted: 'busy',
    });
  });

  test('stops on the nodes when the client goes away', async () => {
    const busy = node('a');
    const { search, done } = run([busy]);
    search.close();
    await done;
    expect(busy.stream.destroyed).toBe(true);
  });

  test('rejects an invalid regular expression', async () => {
    const server = await TestApiServer.start(new FakeCluster().first);
    try {
      const socket = await server.socket('/logs/stream', await server.bearer('viewer')).open();
      socket.send({
        t: 'search',
        select: { services: ['web'] },
        filter: { pattern: '(', isRegex: true },
        limit: 1,
      });
      expect(JSON.stringify(await socket.frame('error'))).toContain(
        'invalid regular expression: Unterminated group',
      );
    } finally {
      await server.stop();
    }
  });
});
