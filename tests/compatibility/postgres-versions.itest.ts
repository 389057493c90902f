import { execFileSync, spawn } from 'node:child_process';
import {
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statfsSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';

import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';

import { must } from '@skep/lab';
import {
  usageTable,
  DatabaseFixture,
  POWER_LOSS_CHILD,
  unprivileged,
  type Installation,
  type PowerLossOptions,
} from '@skep/manager/testing';

import { installationsFor, query, readTables, withHistory, type Tables } from './history-database.ts';
import { RELEASES, type Release } from './releases.ts';
import { EVENTUALLY } from './sample-cluster.ts';

vi.setConfig({ testTimeout: 900_000, hookTimeout: 120_000 });

const { released, current, other } = await installationsFor(RELEASES.at(-1) as Release);

const ROWS = [
  String.raw`INSERT INTO audit_entry
    SELECT 'c', 9007199254740993 + n, 0, now(), chr(65 + n % 400) || n, '', 'api', md5(n::text), 'service', NULL,
      E'\\N\t\n\\.\n', 'ok', CASE WHEN n = 1 THEN repeat('é🐝', 100000) END, '' FROM generate_series(1, 3000) n`,
  usageTable.sql,
  `INSERT INTO usage_hour VALUES ('c', 'node', 'n', now(), '{"cpus": [0.10, 1e30], "none": null}')`,
];
const LATE_ROW = "INSERT INTO projection_cursor VALUES ('late', 1, 0, now())";

let fixture: DatabaseFixture;
let original: Tables;

const disk = (): string => dirname(fixture.dataDir);
const file = (name: string): string => join(fixture.dataDir, name);
const staged = (): string[] => globSync(file('skep-staging-*'));
const serverPid = (): number => Number.parseInt(readFileSync(file('postmaster.pid'), 'utf8'), 10);
const mount = (): Promise<string> => must(['mount', '-o', 'loop', join(fixture.dir, 'image'), disk()]);
const read = (...installations: Installation[]): Promise<Tables> =>
  withHistory(fixture, installations, readTables);
const withLateRow = (): object => ({ ...original, projection_cursor: [expect.stringContaining('late')] });

/** Returns the step after which the power was lost. */
async function losePower(
  installations: readonly Installation[],
  rest: Partial<PowerLossOptions>,
): Promise<string> {
  const runDir = join(fixture.dir, 'run');
  const options: PowerLossOptions = {
    dataDir: fixture.dataDir,
    runDir,
    disk: disk(),
    flushesJournal: true,
    ...unprivileged(fixture.dir, installations),
    ...rest,
  };
  const child = [process.execPath, POWER_LOSS_CHILD, JSON.stringify(options)];
  // The simulated host has no time zone data, which a released postgresql.conf refers to.
  const script = 'for path in /dev/shm /usr/share/zoneinfo; do mount -t tmpfs tmpfs $path; done; exec "$@"';
  const step = await must(
    ['unshare', '--pid', '--ipc', '--kill-child', '--mount-proc', 'sh', '-c', script, 'sh', ...child],
    { timeoutMs: 120_000 },
  );
  await must(['umount', disk()]);
  // A mount namespace that another test has just created may hold on to the failed file system.
  await must([
    'sh',
    '-c',
    'cp --sparse=always "$0" "$0.next" && mv "$0.next" "$0"',
    join(fixture.dir, 'image'),
  ]);
  await mount();
  rmSync(runDir, { recursive: true });
  return step;
}

/** Loses power after each step in turn, until the step `last`. Returns the steps. */
async function losePowerUntil(
  last: string,
  installations: readonly Installation[],
  flushesJournal = true,
): Promise<string[]> {
  const survived: string[] = [];
  const hasData = existsSync(file('PG_VERSION'));
  while (!survived.includes(last)) {
    expect(survived).not.toContain('end');
    survived.push(await losePower(installations, { survived, flushesJournal }));
    // After a rollback, a released manager empties a directory without this file.
    expect(!hasData || existsSync(file('PG_VERSION')), survived.at(-1)).toBe(true);
  }
  return survived;
}

async function failureWith(...installations: Installation[]): Promise<string | undefined> {
  const database = fixture.embedded(installations);
  await database.start();
  const { reason } = database;
  await database.stop();
  return reason;
}

async function fillDisk(): Promise<void> {
  const { bavail, bsize } = statfsSync(disk());
  await must(['fallocate', '-l', String(bavail * bsize - 30_000_000), join(disk(), 'filler')]);
}

beforeEach(async () => {
  fixture = new DatabaseFixture();
  mkdirSync(disk());
  await must(['mkfs.ext4', '-q', '-b', '4096', '-m', '0', join(fixture.dir, 'image'), '400M']);
  await mount();
  original = await withHistory(fixture, [released], async (database) => {
    for (const statement of ROWS) {
      await query(database, statement);
    }
    return readTables(database);
  });
  expect(original['audit_entry']).toHaveLength(3000);
});

afterEach(async () => {
  await must(['umount', '--lazy', disk()]);
  await fixture.remove();
});

test.each([
  { direction: 'from', source: released, installations: [other, current], flushesJournal: true },
  { direction: 'to', source: other, installations: [current, other], flushesJournal: false },
])(
  'a conversion $direction the released version survives a power loss after each step',
  async ({ source, installations, flushesJournal }) => {
    await losePower([source, released], { statement: LATE_ROW });
    expect(await losePowerUntil('end', installations, flushesJournal)).toEqual(
      expect.arrayContaining([
        'start old',
        'initdb',
        'query COPY audit_entry FROM',
        'rename commit',
        'rm base',
        'rename PG_VERSION',
      ]),
    );
    expect(await read(...installations.slice(0, 1))).toEqual(withLateRow());
    expect(staged()).toEqual([]);
  },
);

test('a row that the released server adds after an interrupted conversion is kept', async () => {
  await losePowerUntil('writeFile commit', [other, current]);
  const { runAs, installations } = unprivileged(fixture.dir, [released]);
  const postgres = join(installations[0]?.directory ?? '', 'bin/postgres');
  execFileSync(postgres, ['--single', '-D', fixture.dataDir, 'postgres'], {
    ...runAs,
    cwd: '/',
    input: LATE_ROW,
    stdio: 'pipe',
  });
  expect(staged()).toHaveLength(1);
  expect(await read(other, current)).toEqual(withLateRow());
  expect(staged()).toEqual([]);
});

test('an interrupted initdb is repeated', async () => {
  rmSync(file('base/5'), { recursive: true });
  await losePowerUntil('rename base', [current]);
  expect(await read(current)).toMatchObject({ audit_entry: [] });
  expect(staged()).toEqual([]);
});

test('data that no installation can read is left untouched', async () => {
  const list = (): Promise<string> => must(['find', fixture.dataDir, '-printf', '%p %s %T@\n']);
  const before = await list();
  expect(await failureWith(other)).toMatch(/requires PostgreSQL 18.*package postgresql-18/);
  expect(await list()).toBe(before);
});

test('data without PG_VERSION is not replaced by an empty history', async () => {
  renameSync(file('PG_VERSION'), join(disk(), 'version'));
  expect(await failureWith(current)).toContain('PG_VERSION is missing');
  renameSync(join(disk(), 'version'), file('PG_VERSION'));
  expect(await read(current)).toEqual(original);
});

test('a conversion waits for disk space', async () => {
  await fillDisk();
  const database = fixture.embedded([other, current]);
  await database.start();
  expect(database.reason).toMatch(/requires .* of disk space/);
  rmSync(join(disk(), 'filler'));
  await expect.poll(() => database.reason, EVENTUALLY).toBeUndefined();
  expect(await readTables(database)).toEqual(original);
  await database.stop();
});

test('a disk that fills up during a conversion leaves the original', async () => {
  // The check for space does not foresee this: the rows are compressed on disk, but not in the export.
  const large =
    "INSERT INTO stack_revision SELECT 'c', 's', n, 's', n, now(), '', repeat('x', 2000000) FROM generate_series(1, 200) n";
  await withHistory(fixture, [current], (database) => query(database, large));
  expect(await failureWith(other, current)).toMatch(/No space left on device.*history is unchanged/);
  expect(staged()).toEqual([]);
  const removed = await withHistory(fixture, [current], (database) =>
    query(database, 'DELETE FROM stack_revision RETURNING revision'),
  );
  expect(removed).toHaveLength(200);
  expect(await read(other, current)).toEqual(original);
});

test('a table that the copy would lack stops the conversion', async () => {
  await withHistory(fixture, [current], (database) => query(database, 'CREATE TABLE notes AS SELECT 1 AS n'));
  expect(await failureWith(other, current)).toContain('only the original has the column notes.n');
  expect(staged()).toEqual([]);
  expect(await read(current)).toEqual({ ...original, notes: ['{"n":1}'] });
});

test('stopping the manager cancels a conversion', async () => {
  const database = fixture.embedded([other, current]);
  await Promise.all([database.start(), database.stop()]);
  expect(staged()).toEqual([]);
  expect(await read(current)).toEqual(original);
});

test.each([
  ['the same', [current]],
  ['another', [other, current]],
])(
  'an orphaned server whose files were deleted is replaced by %s major version',
  async (_title, installations) => {
    const directory = join(fixture.dir, 'deleted');
    await must(['cp', '-a', released.directory, directory]);
    const flags = ['-D', fixture.dataDir, '-h', '', '-k', join(fixture.dir, 'run')];
    const orphan = spawn(join(directory, 'bin/postgres'), flags, {
      ...unprivileged(fixture.dir, []).runAs,
      cwd: '/',
      stdio: 'ignore',
    });
    onTestFinished(() => void orphan.kill('SIGQUIT'));
    await vi.waitFor(
      () => expect(readFileSync(file('postmaster.pid'), 'utf8')).toContain('ready'),
      EVENTUALLY,
    );
    rmSync(directory, { recursive: true });
    await withHistory(fixture, installations, async (database) => {
      expect(serverPid()).not.toBe(orphan.pid);
      expect(await readTables(database)).toEqual(original);
    });
  },
);

test('a lock file that is empty, or whose PID was reused, does not block the start', async () => {
  const bystander = spawn('sleep', ['600'], {
    ...unprivileged(fixture.dir, []).runAs,
    argv0: 'postgres',
    cwd: '/',
  });
  onTestFinished(() => void bystander.kill());
  for (const content of ['', `${String(bystander.pid)}\n${fixture.dataDir}\n`]) {
    writeFileSync(file('postmaster.pid'), content);
    expect(await read(current)).toEqual(original);
  }
  expect(bystander.signalCode).toBeNull();
});
