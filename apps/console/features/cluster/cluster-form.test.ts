import { expect, test } from 'vitest';

import { ClusterSpec, defaultClusterSpec } from '@skep/model';

import { clusterPatch, formOfCluster, invalidFields } from './cluster-form.ts';

const spec = defaultClusterSpec('lab');
const base = formOfCluster(spec);

test('an unchanged form produces no patch and no errors', () => {
  expect(base).toMatchObject({ name: 'lab', certificateDays: '90', heartbeatSeconds: '1' });
  expect(clusterPatch(base, base)).toBeUndefined();
  const odd = formOfCluster({ ...spec, ca: { nodeCertExpiryNs: 1 } });
  expect([invalidFields(odd, odd), clusterPatch(odd, odd)]).toEqual([[], undefined]);
});

test('patches only the changed fields, in a valid format', () => {
  const patch = clusterPatch(base, { ...base, certificateDays: '30', heartbeatSeconds: '1,5' });
  expect(patch).toEqual({
    ca: { nodeCertExpiryNs: 30 * 86_400e9 },
    dispatcher: { heartbeatPeriodNs: 1.5e9 },
  });
  expect(ClusterSpec.safeParse({ ...spec, ...patch }).success).toBe(true);
  expect(clusterPatch(base, { ...base, name: ' shop ', history: '0' })).toEqual({
    name: 'shop',
    orchestration: { taskHistoryRetentionLimit: 0 },
  });
});

test.each([
  [{ name: ' ' }, 'name'],
  [{ history: '-1' }, 'history'],
  [{ history: '1.5' }, 'history'],
  [{ history: '' }, 'history'],
  [{ certificateDays: 'soon' }, 'certificateDays'],
  [{ certificateDays: '0' }, 'certificateDays'],
  [{ heartbeatSeconds: '0' }, 'heartbeatSeconds'],
])('rejects %j and names the field', (typed, field) => {
  expect(invalidFields(base, { ...base, ...typed })).toEqual([field]);
});
