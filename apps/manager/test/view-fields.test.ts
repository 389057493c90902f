import { expect, test } from 'vitest';

import type { User } from '@skep/model';

import { toClusterView, toUserView } from '../src/views/views.ts';
import { FakeCluster } from './fake-cluster.ts';

test('a view omits a stored field that it does not list', () => {
  const added = { newSecret: 'planted' };
  const sso = { issuer: 'https://id.test', subject: '1', verifiedAtMs: 1, ...added };
  const meta = { id: 'u', version: 1, createdAtMs: 1, updatedAtMs: 1 };
  const user: User = { ...meta, name: 'ada', role: 'viewer', passwordHash: 'planted', sso, ...added };
  const cluster = { ...new FakeCluster().store.view().cluster()!, ...added };
  expect(JSON.stringify([toUserView(user, 0, 0), toClusterView(cluster)])).not.toContain('planted');
});
