import type { ClusterCa } from '@skep/model';
import { describe, expect, test } from 'vitest';

import { requireCluster } from '../../core/commands/resolve.ts';
import { TestStore } from '../../testing/test-store.ts';
import {
  advanceCaRotation,
  cancelCaRotation,
  caRotationProgress,
  recordCaRotationResult,
  resumeCaRotation,
  rotateCa,
  trustedRootsOf,
  type CaRotationEnv,
} from './ca-rotation.ts';

const rootOf = (name: string): ClusterCa => ({
  certificatePem: name,
  keyPem: `${name}-key`,
  fingerprint: name,
});

function setUp() {
  const store = new TestStore();
  let steps = 0;
  const env: CaRotationEnv = {
    newId: () => `step${String((steps += 1))}`,
    newJoinToken: (rootPem) => `token-${rootPem}`,
    detachedKeys: ({ ca }) => ({ historyKey: ca.historyKey ?? `from ${ca.keyPem}` }),
  };
  store.run((tx) => {
    tx.patch('cluster', requireCluster(tx).id, { ca: rootOf('OLD') });
    for (const id of ['a', 'b']) {
      tx.create('node', {
        id,
        spec: { role: 'worker', availability: 'active' },
        status: { state: 'ready', addr: '10.0.0.1' },
        description: {
          hostname: id,
          platform: { os: 'linux', architecture: 'amd64' },
          resources: { nanoCpus: 1, memoryBytes: 1 },
          engine: { version: '1' },
        },
      });
    }
  });
  const cluster = () => requireCluster(store.view);
  /** The nodes confirm the current phase, and the leader tries to advance. */
  const confirm = (...nodeIds: string[]): void => {
    const stepId = cluster().caRotation?.stepId ?? '';
    store.run((tx) => nodeIds.forEach((id) => recordCaRotationResult(tx, id, { stepId })));
    store.run((tx) => advanceCaRotation(tx, env));
  };
  const rotate = (root = rootOf('NEW')) => store.run((tx) => rotateCa(tx, root, env));
  const cancel = () => store.run((tx) => cancelCaRotation(tx, env));
  const resume = () => store.run((tx) => resumeCaRotation(tx, env));
  return { store, cluster, confirm, rotate, cancel, resume };
}

describe('a CA rotation', () => {
  test('trusts both roots, switches the signer with the join tokens, and then drops the old key', () => {
    const { cluster, confirm, rotate } = setUp();
    rotate();
    expect([trustedRootsOf(cluster()), cluster().joinTokens.worker]).toEqual(['OLDNEW', 'w']);
    confirm('a', 'b');
    expect([trustedRootsOf(cluster()), cluster().joinTokens.worker]).toEqual(['NEWOLD', 'token-NEW']);
    confirm('a', 'b');
    expect(trustedRootsOf(cluster())).toBe('NEW');
    expect(JSON.stringify(cluster())).not.toContain('"OLD-key');
    confirm('a', 'b');
    expect(cluster().caRotation).toBeUndefined();
    expect(cluster().ca).toEqual({ ...rootOf('NEW'), historyKey: 'from OLD-key' });
  });

  test('stores keys only in `ca`, because released managers return all unknown fields to viewers', () => {
    const { cluster, confirm, rotate } = setUp();
    rotate();
    for (let phase = 0; phase < 4; phase += 1) {
      expect(JSON.stringify({ ...cluster(), ca: undefined })).not.toMatch(/(OLD|NEW)-key/);
      confirm('a', 'b');
    }
  });

  test('keeps the new key if the signer of the current root is replaced', () => {
    const { cluster, confirm, rotate } = setUp();
    rotate();
    rotate(rootOf('OLD'));
    confirm('a', 'b');
    expect(cluster().ca).toMatchObject(rootOf('NEW'));
  });

  test('waits for an offline node until it is removed', () => {
    const { store, cluster, confirm, rotate } = setUp();
    store.run((tx) => tx.patch('node', 'b', { status: { state: 'down', addr: '' } }));
    rotate();
    confirm('a');
    expect(caRotationProgress(store.view).map(({ state }) => state)).toEqual(['done', 'offline']);
    store.run((tx) => tx.remove('node', 'b'));
    confirm();
    expect(cluster().caRotation?.phase).toBe('issue');
    expect(caRotationProgress(store.view)).toEqual([{ id: 'a', name: 'a', state: 'pending' }]);
  });

  test('is rejected while  another rotation runs', () => {
    const { rotate } = setUp();
    rotate();
    expect(() => rotate(rootOf('THIRD'))).toThrow('a CA rotation is in progress');
  });

  test('only replaces the signer if the certificate is the current one', () => {
    const { cluster, rotate } = setUp();
    const ca = { ...rootOf('OLD'), keyPem: '', externalUrls: ['https://ca.test'] };
    rotate(ca);
    expect(cluster()).toMatchObject({
      ca: { ...ca, historyKey: 'from OLD-key' },
      joinTokens: { worker: 'w' },
    });
    expect(cluster().caRotation).toBeUndefined();
  });

  test.each([
    [0, 'OLD'],
    [1, 'OLDNEW'],
  ])('can be cancelled after %i phases', (phases, roots) => {
    const { cluster, confirm, rotate, cancel } = setUp();
    rotate();
    Array.from({ length: phases }).forEach(() => confirm('a', 'b'));
    cancel();
    expect(trustedRootsOf(cluster())).toBe(roots);
    Array.from({ length: phases + 1 }).forEach(() => confirm('a', 'b'));
    expect([cluster().ca, cluster().caRotation]).toMatchObject([rootOf('OLD'), undefined]);
  });

  test('can be resumed if the original external CA cannot complete the cancellation', () => {
    const { cluster, confirm, rotate, cancel, resume } = setUp();
    rotate({ ...rootOf('OLD'), keyPem: '', externalUrls: ['https://gone.test'] });
    rotate();
    confirm('a', 'b');
    confirm('a');
    cancel();
    // Only b still has a certificate from the original root.
    confirm('b');
    expect(() => rotate(rootOf('THIRD'))).toThrow('swarm ca --resume');
    resume();
    resume();
    confirm('a');
    expect([trustedRootsOf(cluster()), cluster().joinTokens.worker]).toEqual(['NEWOLD', 'token-NEW']);
    expect(cluster().caRotation?.isCancelled).toBeUndefined();
    confirm('b');
    confirm('a', 'b');
    expect([cluster().ca, cluster().caRotation]).toEqual([
      { ...rootOf('NEW'), historyKey: 'from OLD-key' },
      undefined,
    ]);
  });

  test('cannot be resumed once nodes may have removed the new root', () => {
    const { rotate, cancel, resume } = setUp();
    rotate();
    cancel();
    expect(resume).toThrow('can no longer be resumed');
  });

  test('cannot be cancelled once nodes may have removed the old root', () => {
    const { confirm, rotate, cancel } = setUp();
    rotate();
    confirm('a', 'b');
    confirm('a', 'b');
    expect(cancel).toThrow('can no longer be cancelled');
  });
});
