import { spawn, type ChildProcess } from 'node:child_process';
import { createHash, randomBytes, type Hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';

import { testSize, until } from '@skep/kernel/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { SwarmdFixture, hasDockerCli } from '../testing/swarmd-fixture.ts';

const MIB = 1024 * 1024;
const GIB = 1024 * MIB;
const BLOCK = randomBytes(MIB);
/** Generous bound on the pipe and socket buffers between a client and the container process. */
const IN_FLIGHT_BYTES_MAX = 48 * MIB;
/** Allowed growth of swarmd's peak RSS during a stream. */
const MEMORY_BYTES_MAX = 48 * MIB;
/** Well above both limits, so that a daemon that buffers the stream fails. */
const STREAM_BYTES = testSize({ gate: 160 * MIB, soak: GIB });

/**
 * Checks that a stream of any length arrives intact, that a slow reader applies backpressure, and that the daemon does
 * not buffer it. Sends a long stream in each direction through the docker CLI to a stalled reader. Needs root.
 */
describe.skipIf(!hasDockerCli())('long streams of the docker CLI', () => {
  let host: SwarmdFixture;

  beforeAll(async () => {
    host = await SwarmdFixture.start();
    await host.ok('run', '-d', '--name', 'box', 'busybox', 'sleep', '10000');
  });

  afterAll(async () => {
    await host.stop();
  });

  function start(args: readonly string[]): ChildProcess {
    return spawn('docker', args, { env: host.environment, stdio: ['pipe', 'pipe', 'inherit'] });
  }

  function exitCodeOf(child: ChildProcess): Promise<number | null> {
    return new Promise((resolve) => child.once('close', resolve));
  }

  function memory(field: 'VmHWM' | 'VmRSS'): number {
    const status = readFileSync(`/proc/${String(host.pid)}/status`, 'utf8');
    return Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1]) * 1024;
  }

  /** Returns the peak growth of swarmd's RSS while `work` runs. */
  async function measureMemoryGrowth(work: () => Promise<void>): Promise<number> {
    // Writing 5 resets the peak RSS (proc(5), clear_refs).
    writeFileSync(`/proc/${String(host.pid)}/clear_refs`, '5');
    const before = memory('VmRSS');
    await work();
    return memory('VmHWM') - before;
  }

  /** Writes `bytes` bytes to the child's stdin, respecting backpressure. `written` returns the progress. */
  function feed(child: ChildProcess, bytes: number): { readonly written: () => number; readonly hash: Hash } {
    const hash = createHash('md5');
    let offered = 0;
    const writeMore = (): void => {
      while (offered < bytes) {
        offered += BLOCK.length;
        hash.update(BLOCK);
        if (child.stdin?.write(BLOCK) === false) {
          child.stdin.once('drain', writeMore);
          return;
        }
      }
      child.stdin?.end();
    };
    writeMore();
    return { written: () => offered, hash };
  }

  test.each([
    ['run', ['run', '--rm', '-i', 'busybox']],
    ['exec', ['exec', '-i', 'box']],
  ])(
    '%s: input blocks until the program reads, then arrives intact',
    async (_verb, args) => {
      const child = start([
        ...args,
        'sh',
        '-c',
        'echo ready; while ! test -e /go; do sleep 0.1; done; md5sum; rm -f /go',
      ]);
      let output = '';
      child.stdout?.setEncoding('utf8').on('data', (text: string) => {
        output += text;
      });
      const closed = exitCodeOf(child);
      let source: ReturnType<typeof feed> | undefined;
      const grown = await measureMemoryGrowth(async () => {
        await until(() => output.includes('ready'), 30_000);
        source = feed(child, STREAM_BYTES);
        await untilStable(source.written);
        expect(source.written()).toBeLessThan(IN_FLIGHT_BYTES_MAX);
        const name = args[0] === 'run' ? await host.ok('ps', '-lq') : 'box';
        await host.ok('exec', name, 'touch', '/go');
        expect(await closed).toBe(0);
      });
      expect(output).toBe(`ready\n${source?.hash.digest('hex') ?? ''}  -\n`);
      expect(grown).toBeLessThan(MEMORY_BYTES_MAX);
    },
    180_000,
  );

  test.each([
    ['run', ['run', '--rm', '--log-driver', 'none', 'busybox']],
    ['exec', ['exec', 'box']],
  ])(
    '%s: output blocks until the client reads, and nothing is lost',
    async (_verb, args) => {
      const script = `head -c ${String(STREAM_BYTES)} /dev/zero`;
      const child = start([...args, 'sh', '-c', script]);
      const closed = exitCodeOf(child);
      let received = 0;
      const grown = await measureMemoryGrowth(async () => {
        // Nothing reads, so the client's pipe and every buffer behind it fill up.
        await until(() => (child.stdout?.readableLength ?? 0) > 0, 30_000);
        child.stdout?.pause();
        await untilStable(() => child.stdout?.readableLength ?? 0);
        const container = args[0] === 'run' ? await host.ok('ps', '-lq') : 'box';
        expect(await host.ok('top', container)).toContain('head -c');
        child.stdout?.on('data', (chunk: Buffer) => {
          received += chunk.length;
        });
        child.stdout?.resume();
        expect(await closed).toBe(0);
      });
      expect(received).toBe(STREAM_BYTES);
      expect(grown).toBeLessThan(MEMORY_BYTES_MAX);
    },
    180_000,
  );

  test('logged output arrives intact while the log rotates', async () => {
    const bytes = STREAM_BYTES / 8;
    const child = start([
      ...['run', '--name', 'logged', '--log-opt', 'max-size=1m', '--log-opt', 'max-file=2', 'busybox'],
      ...['sh', '-c', `yes 0123456789abcde | head -c ${String(bytes)}`],
    ]);
    let received = 0;
    child.stdout?.on('data', (chunk: Buffer) => {
      received += chunk.length;
    });
    expect(await exitCodeOf(child)).toBe(0);
    expect(received).toBe(bytes);
    expect((await host.ok('logs', '--tail', '1', 'logged')).slice(0, 15)).toBe('0123456789abcde');
    await host.ok('rm', 'logged');
  }, 120_000);
});

/** Waits until a value has not changed for one second. */
async function untilStable(count: () => number): Promise<void> {
  let last = -1;
  let since = Date.now();
  await until(() => {
    if (count() !== last) {
      last = count();
      since = Date.now();
    }
    return Date.now() - since > 1000;
  }, 60_000);
}
