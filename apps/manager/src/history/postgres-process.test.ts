import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';

import { PostgresProcess } from './postgres-process.ts';

/** Like the real initdb, it writes PG_VERSION first and removes it on SIGTERM. It never finishes. */
const HANGING_INITDB = `#!/bin/sh
trap 'rm "$2/PG_VERSION"; exit 1' TERM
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
  const marker = join(root, 'data/PG_VERSION');
  const postgres = new PostgresProcess({
    dataDir: join(root, 'data'),
    runDir: join(root, 'run'),
    installation: root,
    logger: pino({ level: 'silent' }),
    onExit: () => undefined,
  });

  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const started = postgres.start();
  while (!existsSync(marker)) {
    await delay(10);
  }
  vi.runOnlyPendingTimers();

  await expect(started).rejects.toThrow('failed to create the database');
  expect(existsSync(marker)).toBe(false);
});
