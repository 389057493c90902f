import { readdirSync, statSync, statfsSync } from 'node:fs';
import { join } from 'node:path';

import type { Client } from 'pg';

import { SwarmError, formatBytes } from '@skep/kernel';

import { findMigrationsDir, readMigrations } from '../migrations/prisma-migrations.ts';
import { open } from '../postgres-address.ts';
import { copyDatabase } from './copy-database.ts';
import { stage } from './data-directory.ts';
import type { Installation } from './installations.ts';
import { PostgresProcess, type PostgresOptions } from './postgres-process.ts';

export interface Conversion {
  readonly source: Installation;
  readonly target: Installation;
}

/** Space for the write-ahead log of the copy, and for the Raft log on the same disk. */
const RESERVE_BYTES = 128 * 1024 * 1024;

/** A conversion stores the copy, and one exported table at a time. @throws SwarmError `unavailable`. */
export function assertSpaceToConvert(dataDir: string, { target }: Conversion): void {
  const base = join(dataDir, 'base');
  const files = readdirSync(base, { recursive: true, encoding: 'utf8' });
  const needed = RESERVE_BYTES + 2 * files.reduce((sum, file) => sum + statSync(join(base, file)).size, 0);
  const { bavail, bsize } = statfsSync(dataDir);
  if (bavail * bsize < needed) {
    throw new SwarmError(
      'unavailable',
      `converting ${dataDir} to PostgreSQL ${String(target.major)} requires ${formatBytes(needed)} of disk space, ` +
        `but ${formatBytes(bavail * bsize)} is available; free up space on that disk`,
    );
  }
}

/** Stages and commits a verified copy of the data for another major version. Starting the old server replays its log. */
export async function convert(
  options: PostgresOptions,
  { source, target }: Conversion,
  signal: AbortSignal,
): Promise<void> {
  // With their own sockets, the servers accept no write that the copy would miss.
  const serverAt = (dataDir: string, name: string): PostgresProcess =>
    new PostgresProcess({ ...options, dataDir, runDir: join(options.runDir, name), onExit: () => undefined });
  const migrations = readMigrations(findMigrationsDir(import.meta.dirname));

  async function withSession(
    server: PostgresProcess,
    installation: Installation,
    work: (client: Client) => Promise<void>,
  ): Promise<void> {
    const cancel = (): void => void server.stop();
    signal.throwIfAborted();
    signal.addEventListener('abort', cancel);
    try {
      await server.start(installation);
      const client = await open({
        ...server.address,
        port: 5432,
        options: '-c TimeZone=GMT -c DateStyle=ISO',
      });
      try {
        await work(client);
      } finally {
        await client.end();
      }
    } finally {
      signal.removeEventListener('abort', cancel);
      await server.stop();
    }
  }

  await stage(options.dataDir, (path) =>
    withSession(serverAt(options.dataDir, 'old'), source, async (from) => {
      const copy = serverAt(path, 'new');
      await copy.create(target);
      await withSession(copy, target, (to) =>
        copyDatabase({ from, to, migrations, exportFile: join(path, 'export') }),
      );
    }),
  );
}
