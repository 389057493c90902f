import { describe, expect, test } from 'vitest';

import { decodeProbe, encodeProbe } from './probe-frame.ts';
import { PEERS_PER_TICK, ProbeRounds } from './probe-rounds.ts';

const CLEAN = { silent: [], limited: [] };
type Passes = (from: number, to: number, bytes: number) => boolean;

/** Nodes whose id and address is their index. */
function cluster(size: number) {
  const peers = Array.from({ length: size }, (_, at) => ({ nodeId: String(at), addr: String(at) }));
  const nodes = peers.map((self, at) => {
    const rounds = new ProbeRounds(self.nodeId, at);
    rounds.setPeers(peers.filter((peer) => peer !== self));
    return rounds;
  });
  const run = (ticks: number, passes: Passes = () => true) => {
    for (let tick = 0; tick < ticks; tick += 1) {
      nodes.forEach((node, from) => {
        for (const { addr, probe } of node.tick(1450)) {
          if (passes(from, Number(addr), probe.bytes)) {
            nodes[Number(addr)]?.receive(probe);
          }
        }
      });
    }
    return nodes.map((node) => node.result());
  };
  return { nodes, run };
}

describe('probe rounds', () => {
  test('have no result until both directions are confirmed', () => {
    const { run } = cluster(2);
    expect(run(0)).toEqual([undefined, undefined]);
    expect(run(2)).toEqual([CLEAN, CLEAN]);
  });

  test('give a blocked sender no result before its receiver has one', () => {
    const { run } = cluster(2);
    expect(run(8, (from) => from !== 0)).toEqual([undefined, undefined]);
    expect(run(6, (from) => from !== 0)).toEqual([CLEAN, { silent: ['0'], limited: [] }]);
  });

  test('tolerate a short loss, and report a lasting one until it ends', () => {
    const { run } = cluster(3);
    const passes: Passes = (from, to) => from !== 0 || to !== 2;
    run(3);
    expect(run(4, passes)).toEqual([CLEAN, CLEAN, CLEAN]);
    expect(run(4, passes)).toEqual([CLEAN, CLEAN, { silent: ['0'], limited: [] }]);
    expect(run(1)).toEqual([CLEAN, CLEAN, CLEAN]);
  });

  test('find a working size on a path with a small MTU, without an interim result', () => {
    const { run } = cluster(2);
    run(3);
    const seen = Array.from(
      { length: 30 },
      () => run(1, (_from, _to, bytes) => bytes <= 1360)[0]?.limited ?? [],
    );
    expect(new Set(seen.flat().map(({ passedBytes }) => passedBytes))).toEqual(new Set([1400]));
    expect(seen.at(-1)).toEqual([{ nodeId: '1', lostBytes: 1500, passedBytes: 1400 }]);
  });

  test('find one blocked pair in a large cluster with a bounded number of probes per tick', () => {
    const { nodes, run } = cluster(100);
    expect(nodes[0]?.tick(1450)).toHaveLength(2 * PEERS_PER_TICK);
    const results = run(60, (from, to) => from !== 7 || to !== 71);
    expect(results.splice(71, 1)).toEqual([{ silent: ['7'], limited: [] }]);
    expect(results).toEqual(results.map(() => CLEAN));
  });
});

test('a probe is decoded from the start of its frame', () => {
  const probe = { nodeId: 'x'.repeat(25), bytes: 1450, mtu: 1450, heard: 2 };
  const frame = encodeProbe(probe, { from: '02:53:0a:00:00:01', to: '02:53:0a:00:00:02' });
  expect(frame).toHaveLength(1464);
  expect(decodeProbe(frame.subarray(0, 64))).toEqual(probe);
  expect(decodeProbe(frame.subarray(0, 20))).toBeUndefined();
});
