import { describe, expect, test } from 'vitest';

import { NodeLiveness } from './node-liveness.ts';

/** Sweeps every 200 ms, as the dispatcher does. Returns the time at which each node expired. */
function sweep(
  liveness: NodeLiveness,
  fromMs: number,
  toMs: number,
  options: Parameters<NodeLiveness['takeSilent']>[1] = {},
): Record<string, number> {
  const silent: Record<string, number> = {};
  for (let nowMs = fromMs; nowMs <= toMs; nowMs += 200) {
    for (const { nodeId } of liveness.takeSilent(nowMs, options)) {
      silent[nodeId] = nowMs;
    }
  }
  return silent;
}

describe('NodeLiveness', () => {
  test('reports a node once when its grace period expires', () => {
    const liveness = new NodeLiveness();
    liveness.track('n1', 0, 3_000);
    liveness.track('n2', 0, 3_000);
    liveness.heartbeat('n2', 1_000);
    expect(sweep(liveness, 0, 10_000)).toEqual({ n1: 3_200, n2: 4_200 });
  });

  test('allows at least a minute for a node that is being upgraded', () => {
    const liveness = new NodeLiveness();
    liveness.track('n1', 0, 3_000);
    liveness.track('n2', 0, 3_000);
    liveness.track('n3', 0, 90_000);
    expect(sweep(liveness, 0, 100_000, { isRestarting: (nodeId) => nodeId === 'n1' })).toEqual({
      n1: 60_200,
      n2: 3_200,
      n3: 90_200,
    });
  });

  test('allows a minute for an agent that announced its restart', () => {
    const liveness = new NodeLiveness();
    for (const nodeId of ['n1', 'n2']) {
      liveness.track(nodeId, 0, 3_000);
      liveness.closed(nodeId, nodeId === 'n1');
    }
    expect(sweep(liveness, 0, 70_000)).toEqual({ n1: 60_200, n2: 3_200 });
  });

  test('does not count a stall of this process as silence', () => {
    const liveness = new NodeLiveness();
    liveness.track('n1', 0, 3_000);
    expect(sweep(liveness, 0, 2_000)).toEqual({});
    expect(sweep(liveness, 12_000, 12_800)).toEqual({});
    expect(sweep(liveness, 13_000, 14_000)).toEqual({ n1: 13_200 });
  });

  test('waits for the nodes that closed their sessions during a stall, while they are reconnecting', () => {
    const liveness = new NodeLiveness();
    const nodeIds = ['n1', 'n2', 'n3', 'n4'];
    nodeIds.forEach((nodeId) => liveness.track(nodeId, 0, 3_000));
    sweep(liveness, 0, 1_000);
    sweep(liveness, 12_000, 12_000);
    nodeIds.forEach((nodeId) => liveness.closed(nodeId, false));
    expect(sweep(liveness, 12_200, 13_800)).toEqual({});
    for (const [index, nodeId] of nodeIds.entries()) {
      const atMs = 13_800 + index * 800;
      liveness.track(nodeId, atMs, 30_000);
      expect(sweep(liveness, atMs + 200, atMs + 800)).toEqual({});
    }
  });

  test('waits a minute when all nodes are silent, including the local agent', () => {
    const liveness = new NodeLiveness();
    for (const [index, nodeId] of ['own', 'n2', 'n3'].entries()) {
      liveness.track(nodeId, index * 400, 3_000);
    }
    expect(sweep(liveness, 0, 20_000, { own: 'own' })).toEqual({});
    // Two nodes send heartbeats again. The third stays silent.
    liveness.heartbeat('own', 20_000);
    liveness.heartbeat('n2', 20_000);
    expect(sweep(liveness, 20_200, 22_000, { own: 'own' })).toEqual({ n3: 20_200 });
    expect(sweep(liveness, 22_200, 90_000, { own: 'own' })).toEqual({ own: 80_200, n2: 80_200 });
  });

  test('gives the other nodes a grace period when the first one returns from a general silence', () => {
    const liveness = new NodeLiveness();
    const options = { own: 'own', graceMs: 3_000 };
    ['own', 'slow', 'dead'].forEach((nodeId) => liveness.track(nodeId, 0, 3_000));
    expect(sweep(liveness, 0, 10_000, options)).toEqual({});
    liveness.heartbeat('own', 10_000);
    expect(sweep(liveness, 10_200, 11_000, options)).toEqual({});
    liveness.heartbeat('slow', 11_000);
    expect(sweep(liveness, 11_200, 12_000, options)).toEqual({});
    liveness.heartbeat('own', 12_000);
    expect(sweep(liveness, 12_200, 13_400, options)).toEqual({ dead: 13_200 });
  });

  test('applies a longer heartbeat period to existing sessions', () => {
    const liveness = new NodeLiveness();
    liveness.track('n1', 0, 3_000);
    liveness.awaitReconnect('n2', 0, 2_500);
    expect(sweep(liveness, 0, 40_000, { graceMs: 30_000 })).toEqual({ n1: 30_200, n2: 2_600 });
  });

  test('expires nodes normally on a manager without a local agent', () => {
    const liveness = new NodeLiveness();
    liveness.track('n1', 0, 3_000);
    expect(sweep(liveness, 0, 10_000, { own: 'own' })).toEqual({ n1: 3_200 });
  });

  test('extends the wait after a failover while nodes keep reconnecting', () => {
    const liveness = new NodeLiveness();
    const ids = Array.from({ length: 12 }, (_, i) => `n${String(i)}`);
    for (const id of ids) {
      liveness.awaitReconnect(id, 0, 2_000);
    }
    const silent: Record<string, number> = {};
    // All nodes but the last reconnect, one every 400 ms.
    for (const [i, id] of ids.slice(0, -1).entries()) {
      Object.assign(silent, sweep(liveness, i * 400, i * 400 + 200));
      liveness.track(id, i * 400 + 200, 60_000);
    }
    Object.assign(silent, sweep(liveness, 4_400, 10_000));
    expect(silent).toEqual({ n11: 5_400 });
  });

  test('limits the wait after a failover to 15 seconds', () => {
    const liveness = new NodeLiveness();
    liveness.awaitReconnect('gone', 0, 2_000);
    const silent: Record<string, number> = {};
    for (let i = 0; i < 60; i += 1) {
      liveness.awaitReconnect(`n${String(i)}`, 0, 60_000);
    }
    for (let i = 0; i < 60; i += 1) {
      Object.assign(silent, sweep(liveness, i * 400, i * 400 + 200));
      liveness.track(`n${String(i)}`, i * 400 + 200, 60_000);
    }
    expect(silent).toEqual({ gone: 15_200 });
  });
});
