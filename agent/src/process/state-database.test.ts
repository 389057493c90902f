import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { StateDatabase } from './state-database.ts';

/** Holds the database lock briefly, like a process that is being killed. */
const PREVIOUS_PROCESS = `
const { DatabaseSync } = require('node:sqlite');
const db = new DatabaseSync(process.argv[1]);
db.exec('BEGIN EXCLUSIVE');
process.stdout.write('held');
setTimeout(() => db.exec('COMMIT'), 300);
`;

test('waits for a database that the previous process still locks', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-state-'));
  const path = join(folder, 'state.db');
  const previous = spawn(process.execPath, [
    '--disable-warning=ExperimentalWarning',
    '-e',
    PREVIOUS_PROCESS,
    path,
  ]);
  try {
    await once(previous.stdout, 'data');
    const db = new StateDatabase(path, { schema: 'CREATE TABLE IF NOT EXISTS next (id TEXT)' });
    expect(db.read('SELECT count(*) AS count FROM next')).toEqual([{ count: 0 }]);
    db.close();
  } finally {
    previous.kill('SIGKILL');
    rmSync(folder, { recursive: true });
  }
});
