import { readFileSync, readdirSync, writeFileSync } from 'node:fs';

import { describe, expect, test } from 'vitest';

import { rerunScript } from './testing/golden-script.ts';

const FOLDER = new URL('../testdata/', import.meta.url);

/** `UPDATE_GOLDEN=1 vitest run libs/raft` regenerates the files. Review the diff. */
describe('interaction scripts', () => {
  const names = readdirSync(FOLDER).filter((name) => name.endsWith('.txt'));

  test('are found', () => {
    expect(names.length).toBeGreaterThanOrEqual(8);
  });

  test.each(names)('%s', (name) => {
    const path = new URL(name, FOLDER);
    const expected = readFileSync(path, 'utf8');
    const actual = rerunScript(expected);
    if (process.env['UPDATE_GOLDEN'] === '1') {
      writeFileSync(path, actual);
    } else {
      expect(actual).toBe(expected);
    }
  });
});
