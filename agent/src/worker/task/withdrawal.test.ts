import { expect, test } from 'vitest';

import type { ContainerDetails } from '../../engine/api/container-api.ts';
import type { TcpActivity } from '../../network/kernel/tcp-activity.ts';
import { endpoint, owner } from '../../proxy/testing/assignments.ts';
import { waitForWithdrawal } from './withdrawal.ts';

const NETWORKS = [{ networkId: 'ingress', addresses: ['10.0.0.5/24'], aliases: [] }];
const PEERS = [
  { nodeId: 'n2', hostname: 'h2', addr: '192.0.2.2', isReady: true },
  { nodeId: 'n3', hostname: 'h3', addr: '192.0.2.3', isReady: false },
];

/** Returns how long the withdrawal of a task takes that has this activity over time. */
async function waitedMs(
  activityAt: (ms: number) => Partial<TcpActivity>,
  { isLast = false, networks = NETWORKS } = {},
): Promise<number> {
  let nowMs = 0;
  const other = { ...endpoint('web', '10.0.0.6'), isServing: !isLast };
  const ports = {
    containers: { inspect: () => Promise.resolve({ state: { pid: 42 } } as ContainerDetails) },
    timers: {
      after: (delayMs: number, run: () => void) => {
        nowMs += delayMs;
        queueMicrotask(run);
        return () => undefined;
      },
    },
    assignments: {
      endpoints: new Map([endpoint('db', '10.0.0.7'), other].map((each) => [each.id, each])),
      routes: new Map([['web', owner('web', { '': 'web.test', '.port': '8080' })]]),
      peers: new Map(PEERS.map((peer) => [peer.nodeId, peer])),
    },
    proxyReady: undefined,
    readTcpActivity: () =>
      Promise.resolve().then(() => ({ acceptedTotal: 0, connections: [], ...activityAt(nowMs) })),
  };
  await waitForWithdrawal(ports, { id: 't1', serviceId: 'web', networks }, 'c1');
  return nowMs;
}

const busy = (ms: number) => ({ acceptedTotal: ms });

test('waits 300 ms for a task without traffic, and not at all for one without networks', async () => {
  expect([await waitedMs(() => ({})), await waitedMs(busy, { networks: [] })]).toEqual([300, 0]);
});

test('waits until a slow node has stopped sending new connections', async () => {
  expect(await waitedMs((ms) => busy(Math.min(ms, 800)))).toBe(1200);
});

test('waits until the proxy of a slow node has closed its connections', async () => {
  const connections = [{ localPort: 8080, peer: '192.0.2.2' }];
  expect(await waitedMs((ms) => (ms < 800 ? { connections } : {}))).toBe(900);
});

test.each([
  ['a client', { localPort: 8080, peer: '10.0.0.9' }],
  ['a node to a port without a domain', { localPort: 5432, peer: '192.0.2.2' }],
  ['a node that is down', { localPort: 8080, peer: '192.0.2.3' }],
])('does not wait for an open connection from %s', async (_name, connection) => {
  expect(await waitedMs(() => ({ connections: [connection] }))).toBe(300);
});

test('waits 3 seconds at most, and only 300 ms for the last task of a service', async () => {
  expect([await waitedMs(busy), await waitedMs(busy, { isLast: true })]).toEqual([3000, 300]);
});

test('ends when the container exits', async () => {
  const exits = (ms: number) => {
    if (ms > 500) {
      throw new Error('ENOENT');
    }
    return busy(ms);
  };
  expect(await waitedMs(exits)).toBe(600);
});
