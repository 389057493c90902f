import { readFileSync } from 'node:fs';

import { expect, test } from 'vitest';

import { BackupKey, openBackup } from '../format/backup-file.ts';
import { openVolumePart } from './tar-copies.ts';

const PASSPHRASE = 'correct horse battery';

test('opens a volume part only under its own identity', async () => {
  const text = readFileSync(new URL('../archive/testing/format-2.json', import.meta.url), 'utf8');
  const file = Buffer.from(Object.values(JSON.parse(text) as Record<string, string>)[1] ?? '', 'base64');
  const key = new BackupKey(PASSPHRASE);
  const expected = { clusterId: 'c1', node: 'h1', volume: 'data', number: 1 };
  expect(await openVolumePart(file, key, expected)).toMatchObject({ isLast: true });
  for (const other of [
    { node: 'h2' },
    { volume: 'date' },
    { number: 2 },
    { clusterId: 'c2' },
    { createdAtMs: 8 },
  ]) {
    await expect(openVolumePart(file, key, { ...expected, ...other })).rejects.toThrow(
      /replaced by a different one/,
    );
  }
  await expect(openBackup(file, PASSPHRASE)).rejects.toThrow(/contains volume or image data/);
});
