import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { RELEASES } from './releases.ts';

const PINS = globSync(join(import.meta.dirname, '../../packaging/pins/postgres-*.json'));

test.each(RELEASES)(
  'the packages ship the PostgreSQL version that wrote the history of $version',
  ({ postgresMajor }) => {
    expect(PINS).not.toEqual([]);
    for (const path of PINS) {
      const packages = JSON.parse(readFileSync(path, 'utf8')) as { name: string; version: string }[];
      const majors = packages
        .filter(({ name }) => name === 'postgresql')
        .map(({ version }) => Number.parseInt(version, 10));
      const remedy = `a manager needs the old server to convert its history, so ship it next to the new one (${path})`;
      expect(majors, remedy).toContain(postgresMajor);
    }
  },
);
