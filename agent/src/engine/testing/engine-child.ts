import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { flushCompileCache } from 'node:module';

import type { IdMap } from '@skep/oci';

import { Engine } from '../engine.ts';

// Node writes this cache when it exits, but the tests kill this process.
flushCompileCache();

/*
 * Runs an engine in a child process that tests can kill. Arguments: data root, run root, cgroup parent, ID mapping
 * (JSON or empty), and a JSON list of calls. Prints each call's result as one line. An argument `{"file": path}` is
 * replaced by a stream of that file.
 */

interface Step {
  readonly call: string;
  readonly args: readonly unknown[];
}

const [dataRoot = '', runRoot = '', cgroupParent = '', idMapText = '', script = '[]'] = process.argv.slice(2);
const remapping = idMapText === '' ? {} : { idMap: JSON.parse(idMapText) as IdMap };
const engine = await Engine.open({ dataRoot, runRoot, cgroupParent, ...remapping });

function withStreams(_key: string, value: unknown): unknown {
  const file = (value as { file?: unknown } | null)?.file;
  return typeof file === 'string' ? createReadStream(file) : value;
}

for (const { call, args } of JSON.parse(script, withStreams) as Step[]) {
  const [part = '', method = ''] = call.split('.');
  const target = Reflect.get(engine, part) as Record<string, (...rest: unknown[]) => Promise<unknown>>;
  const result = await target[method]?.apply(target, [...args]);
  process.stdout.write(`${JSON.stringify(result ?? null)}\n`);
}
process.stdout.write('"done"\n');
// Keep running until killed.
setInterval(() => undefined, 1000);
await once(process, 'SIGTERM');
