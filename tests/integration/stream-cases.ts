import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import { testSize, until } from '@skep/kernel/testing';
import { expect } from 'vitest';

const MIB = 1024 * 1024;
const BLOCK = randomBytes(MIB);
/** The kernel grows each TCP buffer up to the last number of its setting. */
const tcpBufferMib = (name: string): number =>
  Number(readFileSync(`/proc/sys/net/ipv4/${name}`, 'utf8').trim().split(/\s+/).at(-1)) / MIB;
/** Three TCP connections (client, follower, leader, node) in both directions, and the buffers of the programs. */
const IN_FLIGHT_MIB_MAX = 6 * (tcpBufferMib('tcp_rmem') + tcpBufferMib('tcp_wmem')) + 32;
/** The soak run also outlasts the liveness and closing timeouts of the WebSockets. */
const STALL_MS = testSize({ gate: 500, soak: 45_000 });
const TIMEOUT_MS = 120_000;

/** Returns the command line that runs a shell script in a container, with stdin connected. */
export type StreamCommand = (script: string) => readonly string[];

function start(command: StreamCommand, script: string): ChildProcessWithoutNullStreams {
  const [program = '', ...args] = command(script);
  const child = spawn(program, args, { timeout: TIMEOUT_MS, killSignal: 'SIGKILL' });
  child.stdin.on('error', () => undefined);
  return child;
}

/** Writes `mib` blocks as fast as the command reads them, or fewer if `signal` aborts, and then closes stdin. */
function feed(child: ChildProcessWithoutNullStreams, mib: number, signal?: AbortSignal): () => number {
  let written = 0;
  function* blocks(): Generator<Buffer> {
    while (written < mib && signal?.aborted !== true) {
      written += 1;
      yield BLOCK;
    }
  }
  pipeline(Readable.from(blocks(), { objectMode: false }), child.stdin).catch(() => undefined);
  return () => written;
}

/** Returns short output as text, and long output as its size and digest. */
async function summarize(source: AsyncIterable<Buffer> | Iterable<Buffer>): Promise<string> {
  const hash = createHash('md5');
  let bytes = 0;
  let text = '';
  for await (const chunk of source) {
    hash.update(chunk);
    bytes += chunk.length;
    text += bytes <= 1000 ? chunk.toString() : '';
  }
  return bytes <= 1000 ? text : `${String(bytes)} bytes, ${hash.digest('hex')}`;
}

async function outcome(child: ChildProcessWithoutNullStreams): Promise<readonly unknown[]> {
  const closed = new Promise((resolve) => child.once('close', resolve));
  return Promise.all([closed, summarize(child.stdout), summarize(child.stderr)]);
}

const blocksOf = (mib: number): Promise<string> => summarize(Array.from({ length: mib }, () => BLOCK));

/** The cases that every stream with input must pass. */
export const STREAM_CASES: Readonly<Record<string, (command: StreamCommand) => Promise<void>>> = {
  'empty input': async (command) => {
    const child = start(command, 'wc -c; exit 3');
    child.stdin.end();
    expect(await outcome(child)).toEqual([3, '0\n', '']);
  },

  'half-close': async (command) => {
    const child = start(command, 'text=$(cat); sleep 0.2; echo "$text"; head -c 3000000 /dev/zero >&2');
    child.stdin.end('request');
    expect(await outcome(child)).toEqual([0, 'request\n', await summarize([Buffer.alloc(3_000_000)])]);
  },

  'both directions at once': async (command) => {
    const child = start(command, 'head -c 3000000 /dev/zero >&2 & cat; wait');
    feed(child, 8);
    expect(await outcome(child)).toEqual([0, await blocksOf(8), await summarize([Buffer.alloc(3_000_000)])]);
  },

  'slow reader': async (command) => {
    const stalled = new AbortController();
    const child = start(command, 'cat');
    const written = feed(child, IN_FLIGHT_MIB_MAX + 8, stalled.signal);
    await until(() => child.stdout.readableLength > 0 || child.exitCode !== null, TIMEOUT_MS);
    expect(child.exitCode).toBeNull();
    let last = { mib: -1, atMs: 0 };
    await until(() => {
      last = written() === last.mib ? last : { mib: written(), atMs: Date.now() };
      return Date.now() - last.atMs > STALL_MS;
    }, TIMEOUT_MS);
    stalled.abort();
    expect(await outcome(child)).toEqual([0, await blocksOf(written()), '']);
    expect(last.mib).toBeLessThan(IN_FLIGHT_MIB_MAX);
  },

  'exit with unread input': async (command) => {
    const child = start(command, 'head -c 10 >/dev/null; sleep 0.2; echo enough');
    feed(child, Infinity);
    expect(await outcome(child)).toEqual([0, 'enough\n', '']);
  },
};
