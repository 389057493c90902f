import { expect, test } from 'vitest';

import { redactStackDraft, withAttachments, type Attachments } from './stack-draft.ts';

const DRAFT = { name: 'shop', source: 'services: {}', variables: {} };

function attachments(given: string, chosen: string): Attachments {
  const filesAt = (path: string) => new Map([[path, { path, bytes: Uint8Array.of(1) }]]);
  return { environment: { KEY: 'hunter2' }, given: filesAt(given), chosen: filesAt(chosen) };
}

test('a stored draft has the paths of its files, but neither their content nor their variables', () => {
  const draft = withAttachments({ ...DRAFT, lostFiles: ['old.conf'] }, attachments('.env', './key.pem'));
  expect(redactStackDraft(draft)).toEqual({ ...DRAFT, lostFiles: ['old.conf', '.env', './key.pem'] });
});

test('a file that is attached again is no longer lost', () => {
  const restored = { ...DRAFT, lostFiles: ['shop/.env', 'key.pem', 'old.conf'] };
  expect(withAttachments(restored, attachments('.env', './key.pem')).lostFiles).toEqual(['old.conf']);
});

test('a draft without files equals its base', () => {
  expect(redactStackDraft({ ...DRAFT, lostFiles: [] })).toStrictEqual(DRAFT);
});
