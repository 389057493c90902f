import { STACK_LABEL } from '@skep/model';
import { expect, test } from 'vitest';

import { TestStore, aSpec } from '../../testing/test-store.ts';
import { afterIssuance } from './outcome.ts';
import { applyCertificateChanges, planCertificates } from './plan.ts';

const DAY_MS = 86_400_000;

test('previews leave the rest of the weekly limit to production, also after their removal', () => {
  const db = new TestStore();
  const deploy = (id: string, host: string): unknown =>
    db.run((tx) => {
      if (id.startsWith('pr')) {
        tx.create('preview', { id, source: 'shop', head: { branch: id, commit: 'a' }, activeAtMs: 0 });
      }
      const labels = { [STACK_LABEL]: id, 'skep.domain': host };
      return tx.create('service', { id, spec: aSpec(id, { labels }), specVersion: 1 });
    });
  const issue = (): string[] => {
    const { nowMs } = db;
    db.run((tx) => applyCertificateChanges(tx, planCertificates(tx, nowMs).changes));
    return planCertificates(db.view, nowMs).due.map(({ id, name }) => {
      const times = { notBeforeMs: nowMs, notAfterMs: nowMs + 90 * DAY_MS };
      const bundle = { hosts: [name], chainPem: '', keyPem: '', issuer: 'CA', ...times };
      db.run((tx) => tx.patch('certificate', id, afterIssuance(bundle, nowMs, 0)));
      return name;
    });
  };
  const numbers = Array.from({ length: 40 }, (_, index) => String(index + 10));
  deploy('www', 'www.example.com');
  numbers.forEach((number) => deploy(`pr${number}`, `pr${number}.preview.example.com`));
  expect(issue()).toHaveLength(30);

  db.run((tx) => numbers.slice(0, 20).forEach((number) => tx.remove('service', `pr${number}`)));
  deploy('api', 'api.preview.example.com');
  deploy('pr1', 'pr1.example.org');
  expect(issue()).toEqual(['api.preview.example.com', 'pr1.example.org']);

  db.nowMs += 8 * DAY_MS;
  expect(issue()).toHaveLength(11);
});
