import fs, { readFileSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { workerData } from 'node:worker_threads';

import type { ThreadData } from '../thread-protocol.ts';

/**
 * The Raft thread with disk fault injection. A file next to the member's directory is read before each write: `full`
 * fails the write with ENOSPC, and a number delays it by that many milliseconds. `metadata` blocks each
 * synchronous fsync, rename and removal, as a busy journal does. `stall MS` blocks the thread once.
 */
const { dataDir } = (workerData as ThreadData).options;

function readFault(): string {
  try {
    return readFileSync(faultFileOf(dataDir), 'utf8');
  } catch {
    return '';
  }
}

function faultFileOf(folder: string): string {
  return `${folder}.disk`;
}

const realWrite = fs.write;
type WriteArguments = [fd: number, buffer: Uint8Array, ...rest: unknown[]];
fs.write = ((...args: WriteArguments) => {
  const fault = readFault();
  if (fault === 'full') {
    const callback = args.at(-1) as (error: Error) => void;
    writeFileSync(`${faultFileOf(dataDir)}.seen`, fault);
    setImmediate(callback, Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' }));
    return;
  }
  setTimeout(() => Reflect.apply(realWrite, fs, args) as unknown, Number(fault) || 0);
}) as typeof fs.write;

function block(durationMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
}

for (const name of ['fsyncSync', 'renameSync', 'rmSync'] as const) {
  const real = fs[name];
  fs[name] = (...args: unknown[]): void => {
    block(readFault() === 'metadata' ? 5_000 : 0);
    Reflect.apply(real, fs, args);
  };
}
syncBuiltinESMExports();

setInterval(() => {
  const [fault, durationMs] = readFault().split(' ');
  if (fault === 'stall') {
    block(Number(durationMs));
    fs.rmSync(faultFileOf(dataDir), { force: true });
  }
}, 20).unref();

await import('../thread/raft-thread.ts');
