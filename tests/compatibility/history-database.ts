import { expect } from 'vitest';

import {
  findInstallations,
  type Database,
  type DatabaseFixture,
  type Installation,
} from '@skep/manager/testing';

import { buildRelease } from './release-build.ts';
import type { Release } from './releases.ts';

export interface Installations {
  /** The binaries that the release shipped. */
  readonly released: Installation;
  /** The current build's installation of the same major version. If it has none, the released one. */
  readonly current: Installation;
  /** Another major version, usually the distribution's. */
  readonly other: Installation;
}

export type Tables = Readonly<Record<string, readonly string[]>>;

export async function installationsFor(release: Release): Promise<Installations> {
  const released = { major: release.postgresMajor, directory: (await buildRelease(release)).postgres };
  const installed = findInstallations();
  const other = installed.find(({ major }) => major !== released.major);
  if (other === undefined) {
    throw new Error(
      `this test needs a PostgreSQL other than ${String(released.major)}; install one, such as postgresql-17`,
    );
  }
  return { released, current: installed.find(({ major }) => major === released.major) ?? released, other };
}

/** Runs SQL without a time limit, and returns the values of its result. */
export function query(database: Database, text: string): Promise<string[]> {
  return database.maintain(new AbortController().signal, async (session) => {
    const rows = await session.rows<Record<string, string>>({ text, values: [] });
    return rows.flatMap((row) => Object.values(row));
  });
}

/** Runs `work` while the fixture's history is open on the first of `installations`. */
export async function withHistory<T>(
  fixture: DatabaseFixture,
  installations: readonly Installation[],
  work: (database: Database) => Promise<T>,
): Promise<T> {
  const database = fixture.embedded(installations);
  try {
    await database.start();
    const [version = ''] = await query(database, 'SHOW server_version');
    expect(Number.parseInt(version, 10)).toBe(installations[0]?.major);
    return await work(database);
  } finally {
    await database.stop();
  }
}

/** Returns the rows of each table and the definitions of the indexes. Asserts that each index finds the same rows. */
export async function readTables(database: Database): Promise<Tables> {
  const tables: Record<string, string[]> = {};
  for (const name of await query(database, "SELECT tablename FROM pg_tables WHERE schemaname = 'public'")) {
    tables[name] = await query(database, `SELECT to_json(t)::text FROM ${name} t ORDER BY 1`);
  }
  const indexes = await query(
    database,
    "SELECT indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1",
  );
  expect(indexes).not.toEqual([]);
  for (const definition of indexes) {
    await expectCorrectIndex(database, definition);
  }
  return { ...tables, indexes };
}

/** Compares a scan of the index with a sorted scan of the table. The packaged PostgreSQL has no amcheck. */
async function expectCorrectIndex(database: Database, definition: string): Promise<void> {
  const [, name = '', table = '', order = ''] =
    /INDEX (\S+) ON (\S+) USING btree \((.*)\)$/.exec(definition) ?? [];
  const select = `SELECT ctid::text, ROW(${order.replaceAll(' DESC', '')})::text FROM ${table} ORDER BY ${order}`;
  const scan = (disabled: readonly string[], plan: string): Promise<object> =>
    database.transaction(async (tx) => {
      const run = (text: string): Promise<{ ctid: string; row: string }[]> => tx.rows({ text, values: [] });
      for (const method of disabled) {
        await run(`SET LOCAL enable_${method} = off`);
      }
      expect(JSON.stringify(await run(`EXPLAIN ${select}`))).toContain(plan);
      const rows = await run(select);
      return { keys: rows.map(({ row }) => row), tuples: rows.map(({ ctid }) => ctid).sort() };
    });
  expect(await scan(['seqscan', 'sort', 'incremental_sort'], `Index Scan using ${name}`), name).toEqual(
    await scan(['indexscan', 'bitmapscan'], 'Seq Scan'),
  );
}
