// Starts the embedded server, and simulates a power loss after the first step that is not in `survived`. It prints that
// step. Run it as PID 1 of a namespace, so that its exit kills PostgreSQL: node power-loss-child.ts <options as JSON>.
import { execFileSync } from 'node:child_process';
import { globSync, promises, writeSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { basename } from 'node:path';

import { Client } from 'pg';
import { pino } from 'pino';

import { EmbeddedServer, type EmbeddedOptions } from '../src/history/embedded/embedded-server.ts';
import { PostgresProcess } from '../src/history/embedded/postgres-process.ts';
import { connect } from '../src/history/postgres-address.ts';

export interface PowerLossOptions extends Omit<EmbeddedOptions, 'logger' | 'onExit'> {
  /** The mount point of the test's own file system, which loses its unsynced data. */
  readonly disk: string;
  /** Whether unsynced renames and deletions reach the disk. */
  readonly flushesJournal: boolean;
  /** If it is absent, the power is lost only at the end, after `statement`. */
  readonly survived?: readonly string[];
  readonly statement?: string;
}

const options = JSON.parse(process.argv[2] ?? '') as PowerLossOptions;

/** The files whose changes are steps. The other entries of a data directory have no history data. */
const FILES = /^(base|global|pg_wal|pg_xact|PG_VERSION|commit|export|skep-staging)/;

function losePower(step: string): never {
  execFileSync('xfs_io', ['-x', '-c', options.flushesJournal ? 'shutdown -f' : 'shutdown', options.disk]);
  writeSync(1, step);
  process.exit(0);
}

type Method = (this: unknown, ...args: unknown[]) => Promise<unknown>;

/** Makes each call of a method a step, if `describe` returns a name for it. */
function watch(
  owner: object,
  name: string,
  describe: (first: unknown, self: unknown) => string | undefined,
): void {
  const original = Reflect.get(owner, name) as Method;
  const watched: Method = async function (...args) {
    const result = await original.apply(this, args);
    const detail = describe(args[0], this);
    if (detail !== undefined && options.survived?.includes(`${name} ${detail}`) === false) {
      losePower(`${name} ${detail}`);
    }
    return result;
  };
  Reflect.set(owner, name, watched);
}

for (const name of ['rename', 'rm', 'writeFile']) {
  watch(promises, name, (path) => FILES.exec(basename(String(path)))?.[0]);
}
syncBuiltinESMExports();
for (const name of ['create', 'start', 'stop']) {
  watch(PostgresProcess.prototype, name, (_, server) => basename((server as PostgresProcess).address.host));
}
watch(
  Client.prototype,
  'query',
  (text) => /COPY audit_entry \w+|^COMMIT|^CHECKPOINT/.exec(String(text))?.[0],
);
if (options.survived?.includes('initdb') === false) {
  setInterval(
    () => globSync(`${options.dataDir}/skep-*/global/pg_control`).length > 0 && losePower('initdb'),
    5,
  );
}

const server = new EmbeddedServer({ ...options, logger: pino({ level: 'silent' }), onExit: () => undefined });
await server.start(new AbortController().signal);
await (await connect(server.address)).query(options.statement ?? '');
losePower('end');
