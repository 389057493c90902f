import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, watch, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { NODE_FILE } from '@skep/wire';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { IdentityStore, type MembershipState } from './identity-store.ts';

const state: MembershipState = {
  v: 1,
  nodeId: 'n1',
  clusterId: 'c1',
  role: 'manager',
  managers: [],
  advertiseAddr: '10.0.0.1',
  dataPathPort: 4789,
  listenAddr: '0.0.0.0:2377',
};

/** The store sets root as the owner of its files. */
describe.skipIf(process.getuid?.() !== 0)('the files of a node', () => {
  let root: string;
  let store: IdentityStore;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'skep-identity-'));
    store = new IdentityStore(join(root, 'node'), 0);
  });

  afterEach(() => {
    rmSync(root, { recursive: true });
  });

  test('serializes concurrent writes, and keeps the last one', async () => {
    const nodeIds = Array.from({ length: 20 }, (_, i) => `n${String(i)}`);
    await Promise.all(nodeIds.map((nodeId) => store.writeState({ ...state, nodeId })));
    expect((await store.readState())?.nodeId).toBe('n19');
  });

  test('completes an interrupted identity write at the next start', async () => {
    const old = { certificatePem: 'old', keyPem: 'old key', caPem: 'root' };
    const renewed = { certificatePem: 'new', keyPem: 'new key', caPem: 'root' };
    await store.writeTls(old);
    await store.finishTls();
    expect(await store.readTls()).toEqual(old);
    // Simulate a crash after the key was written.
    writeFileSync(join(root, 'node', 'next-tls.json'), JSON.stringify(renewed));
    await store.writeKey(renewed.keyPem);
    await store.finishTls();
    expect(await store.readTls()).toEqual(renewed);
    expect(existsSync(join(root, 'node', 'next-tls.json'))).toBe(false);
  });

  test('removes the membership first, so that a crash leaves no member without an identity', async () => {
    await store.writeTls({ certificatePem: 'certificate', keyPem: 'key', caPem: 'root' });
    await store.writeState(state);
    const watcher = watch(join(root, 'node'));
    const [firstEvent] = await Promise.all([once(watcher, 'change'), store.clear()]);
    watcher.close();
    expect(firstEvent).toEqual(['rename', NODE_FILE.state]);
  });

  test('does not let a pending write recreate a cleared state', async () => {
    const written = store.writeState(state);
    await store.clear();
    await written;
    expect(await store.readState()).toBeUndefined();
  });
});
