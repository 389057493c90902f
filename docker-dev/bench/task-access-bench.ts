import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { errorMessage } from '@skep/kernel';
import { benchOptions, figureTable, type BenchFigure } from '@skep/kernel/testing';

import { must } from '../lab/command.ts';
import type { Lab } from '../lab/lab.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Benchmarks the throughput and memory of `swarm cp` and `swarm port-forward`, next to `docker cp` and a TCP relay. */
const flags = benchOptions() as { readonly json: boolean; readonly megabytes: number };
const CLI = fileURLToPath(new URL('../../apps/cli/dist/swarm.mjs', import.meta.url));
const BYTES = flags.megabytes * 1e6;
const GOAL = '100 MB/s';
const folder = mkdtempSync(join(tmpdir(), 'skep-bench-cp-'));

async function throughput(
  work: string,
  transfer: () => Promise<unknown>,
  goal?: string,
): Promise<BenchFigure> {
  const startMs = performance.now();
  await transfer();
  const value = (flags.megabytes * 1000) / (performance.now() - startMs);
  return { work, unit: 'MB/s', value, ...(goal === undefined ? {} : { goal }) };
}

function peakMemory(work: string, pid = 0): BenchFigure {
  const [, kib] = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${String(pid)}/status`, 'utf8')) ?? [];
  return { work: `peak memory: ${work}`, unit: 'MB', value: (Number(kib) * 1024) / 1e6 };
}

function assertComplete(bytes: number): void {
  if (bytes !== BYTES) {
    throw new Error(`received ${String(bytes)} of ${String(BYTES)} bytes`);
  }
}

async function receive(port: number): Promise<void> {
  const socket = connect(port, '127.0.0.1').resume();
  await once(socket, 'end');
  assertComplete(socket.bytesRead);
}

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return (server.address() as AddressInfo).port;
}

async function plainRelay(): Promise<BenchFigure> {
  const source = await listen(
    createServer((socket) => spawn('head', ['-c', String(BYTES), '/dev/zero']).stdout.pipe(socket)),
  );
  const relay = await listen(createServer((socket) => connect(source, '127.0.0.1').pipe(socket)));
  return throughput('peer: plain TCP relay', () => receive(relay));
}

async function portForward(swarm: readonly string[]): Promise<BenchFigure[]> {
  const child = spawn(process.execPath, [...swarm, 'port-forward', 'app', ':9'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  try {
    const line = String(await once(child.stdout, 'data', { signal: AbortSignal.timeout(30_000) }));
    const port = Number(/:(\d+) ->/.exec(line)?.[1]);
    return [
      await throughput('swarm port-forward', () => receive(port), GOAL),
      peakMemory('swarm port-forward', child.pid),
    ];
  } finally {
    child.kill();
  }
}

/** Runs a command, and returns its last peak memory before it ended. */
async function runSampled(work: string, [program = '', ...args]: readonly string[]): Promise<BenchFigure> {
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'inherit'] });
  let peak = peakMemory(work, child.pid);
  const timer = setInterval(() => {
    const sample = peakMemory(work, child.pid);
    // A process that has ended reports no memory.
    peak = Number.isNaN(sample.value) ? peak : sample;
  }, 100);
  const [code] = (await once(child, 'exit').finally(() => clearInterval(timer))) as [number | null];
  if (code !== 0) {
    throw new Error(`${work} failed with the exit code ${String(code)}`);
  }
  return peak;
}

async function copyBothWays(
  name: string,
  cli: readonly string[],
  target: string,
  goal?: string,
): Promise<BenchFigure[]> {
  const local = join(folder, 'file');
  const figures: BenchFigure[] = [];
  const copy = async (work: string, ...paths: string[]): Promise<void> => {
    const transfer = async (): Promise<unknown> =>
      figures.push(await runSampled(work, [...cli, 'cp', ...paths]));
    figures.push(await throughput(work, transfer, goal));
  };
  await copy(`${name} cp from a task`, `${target}:/tmp/file`, local);
  assertComplete(statSync(local).size);
  await copy(`${name} cp to a task`, local, `${target}:/tmp/copy`);
  rmSync(local);
  return figures;
}

async function measure(lab: Lab): Promise<BenchFigure[]> {
  const [manager, worker] = [lab.host('h1'), lab.host('h2')];
  const swarm = [CLI, '--host', `unix://${manager.paths.apiSocket}`];
  const docker = ['docker', '--host', `unix://${worker.paths.dockerSocket}`];
  const script = `truncate -s ${String(BYTES)} /tmp/file; exec nc -ll -p 9 -e dd if=/tmp/file bs=1M status=none`;
  const placement = ['--constraint', 'node.hostname==h2', '--stop-signal', 'KILL'];
  await must([
    ...swarm,
    'service',
    'create',
    '--name',
    'app',
    ...placement,
    (await lab.status()).sampleImage,
    'sh',
    '-c',
    script,
  ]);
  const container = (await must([...docker, 'ps', '--quiet', '--filter', 'name=app'])).trim();
  const memory = (when: string): BenchFigure[] => [
    peakMemory(`manager, ${when}`, manager.manager?.pid),
    peakMemory(`agent of the manager, ${when}`, manager.agent?.pid),
    peakMemory(`agent of the task, ${when}`, worker.agent?.pid),
  ];
  const figures = memory('before');
  figures.push(
    ...(await copyBothWays('swarm', swarm, 'app', GOAL)),
    ...(await portForward(swarm)),
    ...memory('after'),
  );
  figures.push(...(await copyBothWays('peer: docker', docker, container)), await plainRelay());
  return figures;
}

try {
  const table = await withTemporaryLab({ hosts: 2, managers: 1, isBare: false }, 'task-access', measure);
  console.log(flags.json ? JSON.stringify({ table }) : figureTable(table));
} catch (error) {
  console.error(`task-access: ${errorMessage(error)}`);
  process.exitCode = 1;
} finally {
  rmSync(folder, { recursive: true });
}
