import { globalTimers } from '@skep/kernel/testing';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { PeerPings } from './peer-pings.ts';
import { SMALL_BYTES, decodeProbe, encodeProbe, type Probe } from './probe-frame.ts';

const MAC = '02:00:00:00:00:01';

function setUp() {
  const queues = { a: [] as Probe[], b: [] as Probe[] };
  const reports: string[] = [];
  const nodeOf = (nodeId: 'a' | 'b') => {
    const pings: PeerPings = new PeerPings({
      timers: globalTimers,
      poll: () => pings.receive(queues[nodeId].splice(0)),
      send: (to, kind) => {
        const frame = encodeProbe(
          { kind, nodeId, bytes: SMALL_BYTES, mtu: 0, heard: 0 },
          { from: MAC, to: MAC },
        );
        queues[to as 'a' | 'b'].push(decodeProbe(frame)!);
      },
      report: (nodeIds) => reports.push(...nodeIds),
    });
    pings.setSession(true);
    return pings;
  };
  return { witness: nodeOf('a'), suspect: nodeOf('b'), reports };
}

beforeEach(() => {
  vi.useFakeTimers();
});

afterEach(() => {
  vi.useRealTimers();
});

test('a node without a session responds within two polls, and polling ends with the fault', () => {
  const { witness, suspect, reports } = setUp();
  suspect.setSession(false);
  vi.advanceTimersByTime(60_000);
  witness.ping(['b']);
  vi.advanceTimersByTime(200);
  expect(reports).toEqual(['b']);
  suspect.setSession(true);
  vi.advanceTimersByTime(3000);
  expect(vi.getTimerCount()).toBe(0);
});

test('a response that waited in the queue does not vouch for a node that has crashed since', () => {
  const { witness, suspect, reports } = setUp();
  witness.ping(['b']);
  vi.advanceTimersByTime(5000);
  suspect.listen();
  vi.advanceTimersByTime(100);
  suspect.stop();
  witness.ping(['b']);
  vi.advanceTimersByTime(1000);
  expect(reports).toEqual([]);
});
