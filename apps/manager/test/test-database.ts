import { execFileSync, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { chmodSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { pino } from 'pino';

import { Database } from '../src/history/database.ts';
import { findInstallations, programOf, type Installation } from '../src/history/embedded/installations.ts';
import { HistoryCipher } from '../src/history/history-cipher.ts';

export const silent = pino({ level: 'silent' });

export const cipher = new HistoryCipher(Buffer.alloc(32, 'key'));

const NOBODY = { uid: 65_534, gid: 65_534 };

/**
 * Returns the options that run PostgreSQL as `nobody` when the tests run as root. If that user cannot reach the checkout,
 * the programs are copied into `dir`.
 */
export function unprivileged(
  dir: string,
  installations: readonly Installation[] = findInstallations(),
): { runAs?: typeof NOBODY; installations: readonly Installation[] } {
  return process.getuid?.() === 0
    ? { runAs: NOBODY, installations: installations.map((each) => reachable(each, dir)) }
    : { installations };
}

function reachable(original: Installation, dir: string): Installation {
  if (spawnSync(programOf(original, 'postgres'), ['--version'], { ...NOBODY, cwd: '/' }).status === 0) {
    return original;
  }
  const directory = join(dir, `installation-${hash('sha256', original.directory).slice(0, 8)}`);
  if (!existsSync(directory)) {
    execFileSync('cp', ['-R', original.directory, directory]);
    execFileSync('chmod', ['-R', 'a+rX', directory]);
  }
  return { ...original, directory };
}

/** Temporary database directory that an unprivileged user can access. */
export class DatabaseFixture {
  readonly dir = mkdtempSync(join(tmpdir(), 'skep-db-'));
  readonly #opened: Database[] = [];

  constructor() {
    chmodSync(this.dir, 0o755);
  }

  get dataDir(): string {
    return join(this.dir, 'data', 'postgres');
  }

  /** Returns the embedded server for this directory. It runs as `nobody` if the tests run as root. */
  embedded(installations?: readonly Installation[]): Database {
    return this.#track(
      new Database({
        mode: 'embedded',
        url: undefined,
        dataDir: this.dataDir,
        runDir: join(this.dir, 'run'),
        ...unprivileged(this.dir, installations),
        logger: silent,
      }),
    );
  }

  /** Returns another client of the same server, like a manager with DATABASE_URL. */
  external(name = 'postgres'): Database {
    const host = encodeURIComponent(join(this.dir, 'run'));
    const url = `postgresql://skep@/${name}?host=${host}`;
    return this.#track(new Database({ mode: 'external', url, dataDir: '', runDir: '', logger: silent }));
  }

  #track(database: Database): Database {
    this.#opened.push(database);
    return database;
  }

  async remove(): Promise<void> {
    for (const database of this.#opened.reverse()) {
      await database.stop();
    }
    rmSync(this.dir, { recursive: true, force: true });
  }
}
