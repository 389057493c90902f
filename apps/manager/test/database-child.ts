import { dirname } from 'node:path';

import { Database } from '../src/history/database.ts';
import { silent, unprivileged } from './test-database.ts';

/** Runs an embedded database until the process is killed. Usage: `database-child.ts <data dir> <run dir>`. */
const [dataDir = '', runDir = ''] = process.argv.slice(2);
const database = new Database({
  mode: 'embedded',
  url: undefined,
  dataDir,
  runDir,
  ...unprivileged(dirname(runDir)),
  logger: silent,
});
await database.start();
process.stdout.write(`${database.reason ?? 'ready'}\n`);
setInterval(() => undefined, 60_000);
