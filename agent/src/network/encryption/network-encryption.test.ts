import type { Socket } from 'node:dgram';
import { EventEmitter } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { WIREGUARD_LABEL } from '@skep/model/network-encryption';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { SAMPLE_CLUSTER } from '../testing/sample-cluster.ts';
import { NetworkEncryption } from './network-encryption.ts';
import type { TunnelDeviceOptions } from './tunnel-device.ts';
import type { DeviceConfig } from './wg-config.ts';

const INTERVAL_MS = 600_000;
const nodes: FakeNode[] = [];
let root: string;

vi.mock('./tunnel-device.ts', () => ({
  TunnelDevice: function ({ tunnelNetns }: TunnelDeviceOptions) {
    return nodes.find(({ address }) => address === tunnelNetns)?.device;
  },
}));

/** A node with a simulated WireGuard device, which delivers a message only if both sides have each other's key. */
class FakeNode {
  readonly address: string;
  encryption!: NetworkEncryption;
  config: DeviceConfig | undefined;
  socket: EventEmitter | undefined;
  isOff = false;
  isConnected = true;
  /** How long a message waits for wireguard-go to encrypt it. A key change in that time loses it. */
  queueMs = 0;
  readonly device = {
    exists: true,
    ensureNamespace: () => false,
    remove: vi.fn<() => void>(),
    close: () => undefined,
    apply: (_: unknown, config: DeviceConfig) => (this.config = config),
    observe: () => {
      const linked = nodes.filter((node) => this.isLinkedTo(node));
      const peers = linked.map(({ config }) => [config?.publicKey, { handshakeAtMs: Date.now() }] as const);
      return Promise.resolve({ peers: new Map(peers) });
    },
    openSocket: () => {
      const send = (message: string, _port: number, address: string, done: () => void): void => {
        const transmit = (): void => {
          const peer = nodes.find((node) => node.address === address && this.isLinkedTo(node));
          setTimeout(() => peer?.socket?.emit('message', Buffer.from(message), { address: this.address }), 1);
        };
        if (this.queueMs === 0) {
          transmit();
        } else {
          setTimeout(transmit, this.queueMs);
        }
        done();
      };
      const close = (): void => (this.socket = undefined);
      this.socket = Object.assign(new EventEmitter(), { send, close, unref: () => this.socket });
      return this.socket as Socket;
    },
  };

  constructor(address: string) {
    this.address = address;
  }

  async start(): Promise<void> {
    this.encryption = new NetworkEncryption({
      stateDir: join(root, this.address),
      tunnelNetns: this.address,
      devicePrefix: 'sk',
      port: 7947,
      logger: pino({ level: 'silent' }),
    });
    this.encryption.watch(vi.fn<() => void>(), () => this.isConnected);
    await this.encryption.start();
  }

  get publicKey(): string {
    return this.encryption.labels()[WIREGUARD_LABEL]?.split(',')[0] ?? '';
  }

  isLinkedTo(other: FakeNode): boolean {
    const knows = ({ config }: FakeNode, peer: FakeNode): boolean =>
      !peer.isOff && config?.peers?.some(({ publicKey }) => publicKey === peer.config?.publicKey) === true;
    return knows(this, other) && knows(other, this);
  }
}

async function startNodes(count: number): Promise<[FakeNode, FakeNode]> {
  for (let number = 1; number <= count; number += 1) {
    nodes.push(new FakeNode(`10.88.0.${String(number)}`));
    await nodes.at(-1)?.start();
  }
  return nodes.slice(0, 2) as [FakeNode, FakeNode];
}

const publishedKeys = (): string[] => nodes.map(({ publicKey }) => publicKey);

/** Acts as the leader. */
async function distribute({ to = nodes, generation = 0, keys = publishedKeys() } = {}): Promise<void> {
  const all = nodes.map(({ address }, at) => ({ address, publicKey: keys[at] ?? '', port: 7947 }));
  for (const { encryption, address } of to) {
    const rotation = { generation, intervalMs: INTERVAL_MS };
    const self = all.filter((peer) => peer.address === address);
    const wireguardPeers = self.map((peer) => ({ ...peer, nodeId: SAMPLE_CLUSTER.self.nodeId, rotation }));
    encryption.setCluster({ ...SAMPLE_CLUSTER, wireguardPeers });
    const peers = all
      .filter((peer) => peer.address !== address)
      .map((peer) => ({ ...peer, hostname: peer.address, isExpected: true }));
    await encryption.apply({ address, mtu: 1440, rotationPort: 4790, peers });
  }
}

beforeEach(() => {
  vi.useFakeTimers();
  root = mkdtempSync(join(tmpdir(), 'skep-keys-'));
});

afterEach(async () => {
  await Promise.all(nodes.splice(0).map(({ encryption }) => encryption.close()));
  vi.useRealTimers();
  vi.restoreAllMocks();
  rmSync(root, { recursive: true });
});

test.each([2, 3, 4])(
  '%i nodes that start at the same instant rotate and stay linked without a leader',
  async (count) => {
    await startNodes(count);
    const before = publishedKeys();
    // The first attempts collide. Later draws follow the golden ratio, which spreads them evenly.
    let draws = -count;
    vi.spyOn(Math, 'random').mockImplementation(() => (Math.max(0, (draws += 1)) * 0.618) % 1);
    await distribute({ generation: 1 });
    await vi.advanceTimersByTimeAsync(60_000);
    expect(new Set([...before, ...publishedKeys()]).size).toBe(2 * count);
    expect(nodes.map((node) => nodes.filter((peer) => node.isLinkedTo(peer)).length)).toEqual(
      nodes.map(() => count - 1),
    );
  },
);

test.each([10, 60, 200])('nodes stay linked if messages wait %i ms in a busy device', async (queueMs) => {
  const [a, b] = await startNodes(2);
  [a.queueMs, b.queueMs] = [queueMs, queueMs];
  const before = publishedKeys();
  let draws = 0;
  vi.spyOn(Math, 'random').mockImplementation(() => ((draws += 1) * 0.618) % 1);
  await distribute({ generation: 1 });
  await vi.advanceTimersByTimeAsync(60_000);
  expect(new Set([...before, ...publishedKeys()]).size).toBe(4);
  expect(a.isLinkedTo(b)).toBe(true);
});

test('a node keeps its key until the handshake with a peer that has announced a switch', async () => {
  const [a, b] = await startNodes(2);
  await distribute();
  const before = b.publicKey;
  b.socket?.emit('message', Buffer.from(`switch ${a.publicKey} ${'A'.repeat(43)}=`), { address: a.address });
  await distribute({ to: [b], generation: 1 });
  await vi.advanceTimersByTimeAsync(6000);
  expect(b.publicKey).toBe(before);
});

test('a node without managers follows several rotations, also after its restart', async () => {
  const [a, b] = await startNodes(2);
  const history = [publishedKeys()];
  await distribute();
  for (const generation of [1, 2, 3]) {
    await distribute({ to: [a], generation });
    await vi.advanceTimersByTimeAsync(10_000);
    history.push(publishedKeys());
  }
  expect(new Set(history.map(([key]) => key)).size).toBe(4);
  await b.encryption.close();
  await b.start();
  // Its cached assignments, then a leader that is one key behind, then the current key.
  for (const at of [0, 2, 3]) {
    await distribute({ to: [b], keys: history[at] ?? [] });
    expect(a.isLinkedTo(b)).toBe(true);
  }
});

test('the leader can return a peer to an earlier key, as after a restore of its disk', async () => {
  const [a, b] = await startNodes(2);
  const keys = publishedKeys();
  await distribute();
  await distribute({ to: [a], generation: 1 });
  await vi.advanceTimersByTimeAsync(10_000);
  await distribute({ to: [b] });
  await distribute({ to: [b], keys });
  expect(b.config?.peers?.[0]?.publicKey).toBe(keys[0]);
});

test('ignores a switch that arrives after a later key, or has an invalid key', async () => {
  const [a, b] = await startNodes(2);
  await distribute();
  const other = `${'A'.repeat(43)}=`;
  for (const message of [`switch ${other} ${other}`, `switch ${a.publicKey} ${other}\nAllowedIPs=::/0`]) {
    b.socket?.emit('message', Buffer.from(message), { address: a.address });
  }
  await vi.advanceTimersByTimeAsync(1000);
  expect(a.isLinkedTo(b)).toBe(true);
});

test.each<[string, boolean, (a: FakeNode, b: FakeNode) => unknown]>([
  ['starts when the key expires', true, () => undefined],
  ['waits for a peer whose tunnel runs without swarmd', false, (_, b) => b.encryption.close()],
  ['does not wait for a host that is off', true, (_, b) => (b.isOff = true)],
  ['waits while this node has no leader', false, (a) => (a.isConnected = false)],
])('a scheduled rotation %s', async (_, isRotated, change) => {
  const [a, b] = await startNodes(2);
  b.isConnected = false;
  await distribute();
  const before = a.publicKey;
  await change(a, b);
  await vi.advanceTimersByTimeAsync(INTERVAL_MS + 10_000);
  expect(a.publicKey !== before).toBe(isRotated);
});

test('keeps the tunnel from before a restart while there is no plan yet', async () => {
  const [a] = await startNodes(2);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(a.device.remove).not.toHaveBeenCalled();
});

test('wakes up every second only while there is a tunnel', async () => {
  await startNodes(1);
  const untilNextTimer = async (): Promise<number> => {
    const startMs = Date.now();
    await vi.advanceTimersToNextTimerAsync();
    return Date.now() - startMs;
  };
  expect(await untilNextTimer()).toBe(15_000);
  await distribute();
  expect(await untilNextTimer()).toBe(1000);
});

test('reports new labels after a rotation, but not after each reconcile pass', async () => {
  const [a] = await startNodes(2);
  let changes = 0;
  a.encryption.watch(
    ({ hasNewLabels }) => (changes += Number(hasNewLabels)),
    () => true,
  );
  await distribute();
  await distribute();
  expect(changes).toBe(1);
  await distribute({ to: [a], generation: 1 });
  await vi.advanceTimersByTimeAsync(60_000);
  expect(changes).toBe(2);
});
