import type { Kind } from '@skep/store';
import { expect, test } from 'vitest';

import { auditChanges } from './audit-changes.ts';

const MASKED = '"<skep:masked>"';

function diff(kind: Kind, base: object | undefined, next: object | undefined) {
  const [before, after] = [base, next].map((object) => object && { id: 'id', ...object });
  return auditChanges({ changes: () => [{ kind, base: before as never, next: after as never }] });
}

test('records the old and new values of a user', () => {
  const user = { name: 'bob', role: 'admin', passwordHash: 'old', updatedAtMs: 1 };
  const next = { ...user, role: 'viewer', disabled: true, passwordHash: 'new', updatedAtMs: 2 };
  expect(diff('user', user, next).changes).toEqual([
    { kind: 'user', name: 'bob', path: 'disabled', after: 'true' },
    { kind: 'user', name: 'bob', path: 'passwordHash', before: MASKED, after: MASKED },
    { kind: 'user', name: 'bob', path: 'role', before: '"admin"', after: '"viewer"' },
  ]);
  expect(diff('user', user, undefined).changes).toEqual([
    { kind: 'user', name: 'bob', path: '', before: '{"name":"bob","role":"admin"}' },
  ]);
});

test.each<Kind>(['user', 'cluster', 'apiToken', 'project', 'stack', 'secret', 'backupPlan', 'certificate'])(
  'records neither the values nor the keys in unknown fields of a %s',
  (kind) => {
    const planted = {
      text: 'PLANTED',
      codes: [80_876_665],
      bytes: new Uint8Array([80, 76]),
      byHash: { PLANTED: true },
      heartbeat: { encryptedUrl: 'PLANTED' },
      git: { webhookSecret: 'PLANTED', variables: { A: 'PLANTED' } },
      bundle: { keyPem: 'PLANTED' },
    };
    const all = [diff(kind, {}, planted), diff(kind, planted, {}), diff(kind, undefined, planted)];
    expect(all.map(({ changes }) => changes?.length)).toEqual([expect.any(Number), expect.any(Number), 1]);
    expect(JSON.stringify(all)).not.toMatch(/PLANTED|80/);
  },
);

test('masks a spec as for a viewer, and compares lists by item', () => {
  const spec = (secret: string, image: string) => ({
    spec: {
      name: 'web',
      labels: { 'skep.deployed': secret },
      task: {
        container: { image, env: ['SAME=x', `PW=${secret}`], command: ['run', secret] },
        logDriver: { options: { 'splunk-token': secret } },
      },
    },
  });
  const { changes = [] } = diff('service', spec('PLANTED1', 'a'), spec('PLANTED2', 'b'));
  expect(changes.map(({ path, after }) => `${path} ${String(after)}`)).toEqual([
    `spec.labels.skep.deployed ${MASKED}`,
    `spec.task.container.command [${MASKED}]`,
    'spec.task.container.env[] ["PW=<skep:masked>"]',
    'spec.task.container.image "b"',
    `spec.task.logDriver.options.splunk-token ${MASKED}`,
  ]);
  expect(JSON.stringify([changes, diff('service', undefined, spec('PLANTED', 'a'))])).not.toContain(
    'PLANTED',
  );
  const logDriver = { name: 'splunk', options: { token: 'PLANTED' } };
  expect(JSON.stringify(diff('cluster', {}, { logDriver }))).not.toContain('PLANTED');
});

test('limits the size', () => {
  const labels = Object.fromEntries(Array.from({ length: 500 }, (_, at) => [String(at), '🐝'.repeat(900)]));
  const result = diff('node', { spec: {} }, { spec: { labels } });
  expect(result.hasMoreChanges).toBe(true);
  expect(JSON.stringify(result).length).toBeLessThan(4100);
  expect(result.changes?.[0]?.after).toMatch(/^"🐝+\ufffd…$/u);
});
