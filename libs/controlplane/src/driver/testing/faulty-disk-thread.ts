import fs, { readFileSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { workerData } from 'node:worker_threads';

import type { ThreadData } from '../thread-protocol.ts';

/**
 * The Raft thread with disk fault injection. A file next to the member's directory is read before each write: `full`
 * fails the write with ENOSPC, and a number delays it by that many milliseconds.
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
  setTimeout(() => Reflect.apply(realWrite, fs, args) as unknown, Number(fault));
}) as typeof fs.write;
syncBuiltinESMExports();

await import('../thread/raft-thread.ts');
