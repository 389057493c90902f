import { globSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';

import { EmbeddedServer } from './embedded-server.ts';

/** Like the real initdb, it writes PG_VERSION first. It never finishes. */
const HANGING_INITDB = `#!/bin/sh
touch "$2/PG_VERSION"
while :; do sleep 0.05; done
`;

test('an initdb that times out leaves no data directory that looks complete', async () => {
  const root = mkdtempSync(join(tmpdir(), 'skep-initdb-'));
  onTestFinished(() => {
    vi.useRealTimers();
    rmSync(root, { recursive: true, force: true });
  });
  mkdirSync(join(root, 'bin'));
  writeFileSync(join(root, 'bin/initdb'), HANGING_INITDB, { mode: 0o755 });
  const marker = join(root, 'data/**/PG_VERSION');
  const postgres = new EmbeddedServer({
    dataDir: join(root, 'data'),
    runDir: join(root, 'run'),
    installations: [{ major: 18, directory: root }],
    logger: pino({ level: 'silent' }),
    onExit: () => undefined,
  });

  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const started = postgres.start(new AbortController().signal);
  while (globSync(marker).length === 0) {
    await delay(10);
  }
  vi.runOnlyPendingTimers();

  await expect(started).rejects.toThrow('failed to create the database');
  expect(readdirSync(join(root, 'data'))).toEqual([]);
});
