import { join } from 'node:path';

import type { Client } from 'pg';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';

import { copyDatabase } from '../src/history/embedded/copy-database.ts';
import { migrate } from '../src/history/migrations/prisma-migrations.ts';
import { open } from '../src/history/postgres-address.ts';
import { DatabaseFixture } from './test-database.ts';

const SCHEMA = 'CREATE TABLE b (id serial PRIMARY KEY, price numeric); CREATE TABLE a (id int REFERENCES b)';
const fixture = new DatabaseFixture();
let databases = 0;

beforeAll(() => fixture.embedded().start(), 90_000);
afterAll(() => fixture.remove());

async function connectTo(database: string): Promise<Client> {
  const client = await open({ host: join(fixture.dir, 'run'), port: 5432, user: 'skep', database });
  onTestFinished(() => client.end());
  return client;
}

async function emptyDatabase(): Promise<Client> {
  databases += 1;
  await (await connectTo('postgres')).query(`CREATE DATABASE d${String(databases)}`);
  return connectTo(`d${String(databases)}`);
}

/** Returns a copy whose migration also runs `deviation`. */
async function copyWith(deviation: string): Promise<Client> {
  const [from, to] = [await emptyDatabase(), await emptyDatabase()];
  const migration = { name: 'first', sql: SCHEMA, sha256: '' };
  await migrate(from, [migration]);
  await from.query('INSERT INTO b (price) VALUES (1.5), (2.5); INSERT INTO a VALUES (2)');
  const migrations = [
    { ...migration, sql: `${SCHEMA}; ${deviation}` },
    { name: 'pending', sql: 'DROP TABLE a', sha256: '' },
  ];
  await copyDatabase({ from, to, migrations, exportFile: join(fixture.dataDir, 'export') });
  return to;
}

test('copies related rows and sequences, with the applied migrations only', async () => {
  const copy = await copyWith('');
  const { rows } = await copy.query("SELECT price, nextval('b_id_seq') FROM a JOIN b USING (id)");
  expect(rows).toEqual([{ price: '2.5', nextval: '3' }]);
});

test('rejects a copy with other indexes', async () => {
  await expect(copyWith('CREATE INDEX ON a (id)')).rejects.toThrow('only the copy has the index');
});

test('rejects a copy with other values', async () => {
  const trigger = `
    CREATE FUNCTION damage() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.price = 0; RETURN NEW; END';
    CREATE TRIGGER damage BEFORE INSERT ON b FOR EACH ROW EXECUTE FUNCTION damage();
    ALTER TABLE b ENABLE ALWAYS TRIGGER damage`;
  await expect(copyWith(trigger)).rejects.toThrow(/only the original has 2 rows .* in b/);
});
