import { readFileSync } from 'node:fs';

import { expect, test } from 'vitest';

import { SEMI_SPACE_FLAG } from './heap-flags.ts';

test.each(['bin/swarmd', 'npm/start.sh', 'systemd/skep.service'])(
  'packaging/%s passes the heap flag, so swarmd does not re-execute',
  (file) => {
    const text = readFileSync(new URL(`../../../../packaging/${file}`, import.meta.url), 'utf8');
    expect(text).toContain(` ${SEMI_SPACE_FLAG} `);
  },
);
