import { describe, expect, test } from 'vitest';

import { resolveApiToken } from '../../core/commands/resolve.ts';
import { TestStore } from '../../testing/test-store.ts';
import { createCluster, setJoinTokens, setSetupLink, updateCluster } from '../cluster/cluster.ts';
import {
  createApiToken,
  createSession,
  createUser,
  extendSession,
  removeExpiredSessions,
  removeExpiredTokens,
  removeUser,
  updateUser,
} from './access.ts';

describe('cluster', () => {
  test('validates settings, updates join tokens and the setup link, and rejects a second cluster', () => {
    const store = new TestStore();
    const cluster = store.view.cluster()!;
    const spec = { ...cluster.spec, raft: { ...cluster.spec.raft, electionTick: 1 } };
    expect(store.errorOf((tx) => updateCluster(tx, { spec }))).toBe(
      'invalid_argument: election tick must be greater than heartbeat tick',
    );
    store.run((tx) => setJoinTokens(tx, { worker: 'new' }));
    expect(store.view.cluster()?.joinTokens).toEqual({ worker: 'new', manager: 'm' });
    store.run((tx) => setSetupLink(tx, { tokenSha256: 'x', expiresAtMs: 1 }));
    store.run((tx) => setSetupLink(tx, undefined));
    expect(store.view.cluster()?.setup).toBeUndefined();
    expect(store.errorOf((tx) => createCluster(tx, { ...cluster, id: 'c2' }, store))).toBe(
      'already_exists: the cluster object already exists',
    );
  });
});

describe('access', () => {
  test('keeps the last administrator, and removes sessions on a role change or expiry', () => {
    const store = new TestStore();
    const admin = store.run((tx) => createUser(tx, { name: 'ann', role: 'admin', passwordHash: 'h' }, store));
    expect(store.errorOf((tx) => updateUser(tx, { user: 'ann', role: 'viewer' }))).toBe(
      'failed_precondition: user ann is the last administrator; give another user the admin role first',
    );
    expect(store.errorOf((tx) => removeUser(tx, 'ann'))).toMatch(/^failed_precondition/);
    store.run((tx) => createUser(tx, { name: 'bob', role: 'admin', passwordHash: 'h' }, store));
    const session = { userId: admin.id, expiresAtMs: 5000, endsAtMs: 9000, from: 'x' };
    const opened = store.run((tx) => createSession(tx, { ...session, cookieSha256: 'c1' }, store));
    expect(store.view.sessionBySha256('c1')?.id).toBe(opened.id);
    store.run((tx) => extendSession(tx, opened.id, 99_000));
    expect(store.view.get('session', opened.id)?.expiresAtMs).toBe(9000);
    store.run((tx) => updateUser(tx, { user: 'ann', role: 'viewer' }));
    expect(store.view.count('session')).toBe(0);
    store.run((tx) => createSession(tx, { ...session, cookieSha256: 'c2' }, store));
    store.nowMs = 6000;
    store.run((tx) => removeExpiredSessions(tx));
    expect(store.view.count('session')).toBe(0);
  });

  test('limits sessions per user, and rejects a duplicate token name', () => {
    const store = new TestStore();
    const user = store.run((tx) => createUser(tx, { name: 'ann', role: 'admin', passwordHash: 'h' }, store));
    for (let i = 0; i < 60; i += 1) {
      store.run((tx) =>
        createSession(
          tx,
          { userId: user.id, cookieSha256: String(i), expiresAtMs: 1e6, endsAtMs: 1e6, from: '' },
          store,
        ),
      );
    }
    expect(store.view.count('session')).toBe(50);
    expect(store.view.sessionBySha256('9')).toBeUndefined();
    const token = { name: 'ci', role: 'deployer', ownerId: user.id, expiresAtMs: 1e6 } as const;
    store.run((tx) => createApiToken(tx, { ...token, tokenSha256: 'a' }, store));
    expect(store.errorOf((tx) => createApiToken(tx, { ...token, tokenSha256: 'b' }, store))).toMatch(
      /^name_conflict/,
    );
    expect(store.view.apiTokenBySha256('a')?.name).toBe('ci');
    expect(store.view.apiTokenBySha256('b')).toBeUndefined();
  });
});

test('resolves an API token by name, ID or short ID', () => {
  const store = new TestStore();
  const input = { name: 'ci', role: 'viewer', tokenSha256: 'a', expiresAtMs: 9_000_000_000_000 } as const;
  const token = store.run((tx) => createApiToken(tx, input, store));
  for (const ref of ['ci', token.id, token.id.slice(0, 12)]) {
    expect(resolveApiToken(store.view, ref).id).toBe(token.id);
  }
  expect(() => resolveApiToken(store.view, 'cd')).toThrow('API token cd not found');
});

test('removes expired tokens after 30 days, or when they block a new one', () => {
  const store = new TestStore();
  const dayMs = 86_400_000;
  const add = (name: string, days: number) =>
    store.run((tx) =>
      createApiToken(
        tx,
        { name, role: 'viewer', tokenSha256: name, expiresAtMs: tx.nowMs + days * dayMs },
        store,
      ),
    );
  const remaining = (name: string): string[] => {
    store.run((tx) => removeExpiredTokens(tx, undefined, name));
    return store.view
      .list('apiToken')
      .map((token) => token.name)
      .sort();
  };
  Object.entries({ old: 1, ci: 20, recent: 20, valid: 90 }).forEach(([name, days]) => add(name, days));
  store.nowMs += 31 * dayMs;
  expect(remaining('valid')).toEqual(['ci', 'recent', 'valid']);
  expect(remaining('CI')).toEqual(['recent', 'valid']);
  for (let index = 0; index < 98; index += 1) {
    add(`login${String(index)}`, 1);
  }
  store.nowMs += dayMs;
  expect(remaining('next')).toEqual(['valid']);
});
