import { expect, test } from 'vitest';

import { RepeatedUses, type CredentialEntry, type CredentialUse } from './credential-audit.ts';

const use: CredentialUse = { target: { kind: 'secret', name: 'repo' }, sentTo: 'git.example' };

test('a repeated use is audited once a day for each receiver and outcome', async () => {
  let nowMs = 0;
  const uses = new RepeatedUses({ monotonicMs: () => nowMs });
  const entries: CredentialEntry[] = [];
  const write = (entry: CredentialEntry) => Promise.resolve(entries.push(entry));
  await expect(uses.record(use, () => Promise.reject(new Error('no quorum')))).rejects.toThrow();
  const failed = { ...use, error: new Error('denied') };
  for (const each of [use, use, failed, use, failed, { ...use, sentTo: 'other.example' }]) {
    await uses.record(each, write);
  }
  nowMs = 24 * 60 * 60 * 1000;
  await uses.record(use, write);
  expect(entries.map(({ action, outcome, detail }) => `${action} ${outcome} ${detail}`)).toEqual([
    'secret.use ok sent to git.example',
    'secret.use failed sent to git.example; failed: denied',
    'secret.use ok sent to other.example',
    'secret.use ok sent to git.example (2 more since the last entry)',
  ]);
});
