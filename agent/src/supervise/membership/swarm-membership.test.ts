import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';

import { pino } from 'pino';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';

import { sleep } from '@skep/io/timers';
import { RAFT_FILE } from '@skep/wire';

import { MembershipState } from '../../cluster/identity-store.ts';
import { recordProcess } from '../../process/process-record.ts';
import { ManagerProcess, type ManagerProcessOptions } from '../manager/manager-process.ts';
import { AddressChange } from './address-change.ts';
import { CertificateRenewer } from './certificate-renewer.ts';
import type { MembershipOptions } from './membership-options.ts';
import { SwarmMembership } from './swarm-membership.ts';

const IDS = { nodeId: 'n1', clusterId: 'c1' };
const STATE = {
  ...IDS,
  v: 1,
  role: 'manager',
  managers: [],
  advertiseAddr: '127.0.0.1',
  listenAddr: '127.0.0.1:2377',
};
const ISSUED = {
  ...IDS,
  certificatePem: '',
  caPem: '',
  issuedAtMs: 0,
  expiresAtMs: 1,
  fingerprint: '',
  isCommitted: true,
};
const WAIT = { timeout: 10_000 };
const nothing = () => Promise.resolve();

afterEach(() => vi.restoreAllMocks());

/** Creates a host whose manager becomes ready when the test calls `listen`. */
function createHost(stored: Partial<MembershipState>, isConnected = () => true) {
  vi.spyOn(AddressChange.prototype, 'start').mockResolvedValue();
  vi.spyOn(CertificateRenewer.prototype, 'start').mockReturnValue();
  const root = mkdtempSync(join(tmpdir(), 'skep-membership-'));
  mkdirSync(join(root, 'manager'));
  writeFileSync(join(root, RAFT_FILE.identity), JSON.stringify(ISSUED));
  const log = pino({ level: 'silent' });
  const manager = new ManagerProcess({
    dataRoot: root,
    runRoot: root,
    program: import.meta.filename,
    version: '1',
    user: userInfo(),
    log,
    launcher: {
      launch: async () => recordProcess(spawn('sleep', ['60']).pid!),
      exitReason: async () => 'loading',
    },
  } as unknown as ManagerProcessOptions);
  let state = MembershipState.parse({ ...STATE, ...stored });
  const membership = new SwarmMembership({
    manager,
    log,
    raftDir: root,
    ports: { explicitPorts: {} },
    identity: {
      finishTls: nothing,
      readKey: nothing,
      writeTls: nothing,
      readState: async () => state,
      writeState: async (next: MembershipState) => (state = next),
    },
    newWorker: () => ({
      start: nothing,
      reconnect: nothing,
      get isConnected() {
        return isConnected();
      },
    }),
  } as unknown as MembershipOptions);
  const server = createServer();
  onTestFinished(async () => {
    server.close();
    await manager.stop();
    rmSync(root, { recursive: true });
  });
  return {
    membership,
    manager,
    lockFile: join(root, 'manager/locked'),
    storedOrigin: () => state.managerOrigin?.kind,
    listen: () => once(server.listen(manager.socketPath), 'listening'),
  };
}

describe('an init on a slow host', () => {
  async function initWith(connectsAfterMinutes: number) {
    let minutes = 0;
    const host = createHost(
      { nodeId: '', managerOrigin: { kind: 'bootstrap' } },
      () => ++minutes > connectsAfterMinutes,
    );
    vi.spyOn(host.manager, 'waitReady').mockResolvedValue();
    vi.spyOn(performance, 'now').mockImplementation(() => minutes * 60_000);
    await host.membership.start();
    return host.membership.info();
  }

  test('waits longer than a join for the first session', async () => {
    expect(await initWith(3)).toMatchObject({ state: 'active', error: '' });
  });

  test("reports the manager's last log line after a timeout", async () => {
    expect((await initWith(10)).error).toBe(
      'timed out waiting for this node to connect to its manager: loading',
    );
  });
});

describe('--force-new-cluster does not apply to later starts of the manager', () => {
  test('if the command timed out', async () => {
    const host = createHost({});
    await host.membership.start();
    vi.spyOn(host.manager, 'waitReady').mockRejectedValue(new Error('timed out'));
    await expect(host.membership.init({ forceNewCluster: true })).rejects.toThrow('timed out');
    expect(host.storedOrigin()).toBe('force');
    await host.listen();
    await expect.poll(host.storedOrigin, WAIT).toBeUndefined();
  });

  test('if swarmd restarted during the command, but only after the manager is unlocked', async () => {
    const host = createHost({ managerOrigin: { kind: 'force' } });
    writeFileSync(host.lockFile, '');
    await host.membership.start();
    await host.listen();
    await sleep(600);
    expect(host.storedOrigin()).toBe('force');
    rmSync(host.lockFile);
    await expect.poll(host.storedOrigin, WAIT).toBeUndefined();
  });
});
