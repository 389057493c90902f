import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';

import { SAMPLE_CLUSTER } from '../testing/sample-cluster.ts';
import { NetworkEncryption } from './network-encryption.ts';
import { TunnelDevice } from './tunnel-device.ts';

const INTERVAL_MS = 60_000;
const PEER = { hostname: 'h2', publicKey: 'peer', address: '10.88.0.2', port: 7947, isExpected: false };

/** Replaces the device with one whose peer has a session, or has never had one. */
function fakeDevice(hasSession: boolean): void {
  const device = TunnelDevice.prototype;
  vi.spyOn(device, 'exists', 'get').mockReturnValue(true);
  vi.spyOn(device, 'ensureNamespace').mockReturnValue();
  vi.spyOn(device, 'apply').mockResolvedValue();
  vi.spyOn(device, 'observe').mockImplementation(() => {
    const peer = { endpoint: '', allowedIps: '', handshakeAtMs: hasSession ? Date.now() : 0 };
    return Promise.resolve({ publicKey: '', port: 7947, peers: new Map([[PEER.publicKey, peer]]) });
  });
}

test.each([
  ['starts if all nodes are connected', {}, true],
  ['waits for a peer that is disconnected from the managers', { isReady: false }, false],
  ['does not wait for a host that is off', { isReady: false, hasSession: false }, true],
  ['waits while this node has no leader', { isConnected: false }, false],
])('a scheduled rotation %s', async (_, changes, isRotated) => {
  const { isReady, hasSession, isConnected } = {
    isReady: true,
    hasSession: true,
    isConnected: true,
    ...changes,
  };
  vi.useFakeTimers();
  fakeDevice(hasSession);
  const stateDir = mkdtempSync(join(tmpdir(), 'skep-keys-'));
  const encryption = new NetworkEncryption({
    stateDir,
    tunnelNetns: join(stateDir, 'tunnel', 'wireguard'),
    devicePrefix: 'sk',
    port: 7947,
    logger: pino({ level: 'silent' }),
  });
  onTestFinished(async () => {
    await encryption.close();
    vi.useRealTimers();
    vi.restoreAllMocks();
    rmSync(stateDir, { recursive: true });
  });
  encryption.watch(vi.fn<() => void>(), () => isConnected);
  await encryption.start();
  const rotation = { generation: 0, intervalMs: INTERVAL_MS };
  const self = { nodeId: SAMPLE_CLUSTER.self.nodeId, publicKey: 'own', port: 7947, rotation };
  encryption.setCluster({ ...SAMPLE_CLUSTER, wireguardPeers: [self] });
  await encryption.apply({ address: '10.88.0.1', mtu: 1440, peers: [{ ...PEER, isReady }] });
  const before = JSON.stringify(encryption.labels());

  await vi.advanceTimersByTimeAsync(2 * INTERVAL_MS);

  expect(JSON.stringify(encryption.labels()) !== before).toBe(isRotated);
});
