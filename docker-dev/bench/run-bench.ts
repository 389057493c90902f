import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { errorMessage } from '@skep/kernel';
import { benchOptions, figureTable, median, type BenchFigure } from '@skep/kernel/testing';
import { WebSocket } from 'ws';

import { must } from '../lab/command.ts';
import type { Lab } from '../lab/lab.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/**
 * Benchmarks the time that `swarm run` adds to a program, and its two parts: the CLI's startup and the cluster's work.
 * Also compares `swarm service ls` with an empty Node program and with `docker service ls`.
 */
const flags = benchOptions() as { readonly json: boolean; readonly rounds: number };
const CLI = fileURLToPath(new URL('../../apps/cli/dist/swarm.mjs', import.meta.url));
const WARM_UP_ROUNDS = 3;

async function medianMs(work: () => Promise<unknown>): Promise<number> {
  const times: number[] = [];
  for (let round = 0; round < WARM_UP_ROUNDS + flags.rounds; round += 1) {
    const startMs = performance.now();
    await work();
    times.push(performance.now() - startMs);
  }
  return median(times.slice(WARM_UP_ROUNDS));
}

/** Runs `true` through the WebSocket, and waits for its exit code. */
async function runOverSocket(apiSocket: string): Promise<void> {
  const socket = new WebSocket(`ws+unix://${apiSocket}:/api/v1/services/app/run`);
  let last = '';
  socket.on('message', (data: Buffer) => {
    last = data.toString();
  });
  await once(socket, 'open');
  socket.send(JSON.stringify({ t: 'start', cmd: ['true'] }));
  await once(socket, 'close');
  if (last !== JSON.stringify({ t: 'exit', code: 0 })) {
    throw new Error(`the run failed: ${last}`);
  }
}

/** Returns the median time of each command as a whole process. The commands alternate, so that all meet the same load. */
function processTimesMs(commands: readonly (readonly string[])[]): number[] {
  // Without NODE_EXTRA_CA_CERTS, which doubles the time of an empty Node program.
  const env = { PATH: `${dirname(process.execPath)}:${process.env['PATH'] ?? ''}` };
  const timeOf = ([program = '', ...args]: readonly string[]): number => {
    const startMs = performance.now();
    const { status, stderr, error } = spawnSync(program, args, { env, encoding: 'utf8' });
    if (status !== 0) {
      throw error ?? new Error(`${program} failed: ${stderr}`);
    }
    return performance.now() - startMs;
  };
  const rounds = Array.from({ length: WARM_UP_ROUNDS + flags.rounds }, () => commands.map(timeOf));
  return commands.map((_, index) => median(rounds.slice(WARM_UP_ROUNDS).map((times) => times[index] ?? 0)));
}

/** Both clients list the services of the same cluster. */
function measureList(lab: Lab): BenchFigure[] {
  const { apiSocket, dockerSocket } = lab.host('h1').paths;
  const empty = join(lab.paths.root, 'empty.cjs');
  writeFileSync(empty, '');
  const hasDockerCli = spawnSync('docker', ['--version']).status === 0;
  const [value = 0, nodeMs = 0, dockerMs] = processTimesMs([
    [CLI, '--host', `unix://${apiSocket}`, 'service', 'ls'],
    [process.execPath, empty],
    ...(hasDockerCli ? [['docker', '--host', `unix://${dockerSocket}`, 'service', 'ls']] : []),
  ]);
  const list = { work: 'swarm service ls', unit: 'ms', value } as const;
  return [
    { ...list, peer: { name: 'empty Node program', value: nodeMs }, goal: '3 times its time' },
    ...(dockerMs === undefined ? [] : [{ ...list, peer: { name: 'docker service ls', value: dockerMs } }]),
  ];
}

async function measure(lab: Lab): Promise<BenchFigure[]> {
  const { apiSocket } = lab.host('h1').paths;
  const { sampleImage } = await lab.status();
  const swarm = (...args: string[]): Promise<unknown> =>
    must([CLI, '--host', `unix://${apiSocket}`, ...args]);
  await swarm('network', 'create', 'bench');
  const placement = ['--constraint', 'node.hostname==h2', '--network', 'bench', '--stop-signal', 'KILL'];
  await swarm('service', 'create', '--name', 'app', ...placement, sampleImage, 'sleep', '3600');
  const unit = 'ms';
  return [
    ...measureList(lab),
    {
      work: 'swarm run SERVICE true',
      unit,
      value: await medianMs(() => swarm('run', 'app', 'true')),
      goal: '300 ms',
    },
    { work: 'part: startup of the CLI', unit, value: await medianMs(() => swarm('--version')) },
    { work: 'part: the run over the WebSocket', unit, value: await medianMs(() => runOverSocket(apiSocket)) },
  ];
}

try {
  const table = await withTemporaryLab({ hosts: 2, managers: 1, isBare: false }, 'run', measure);
  console.log(flags.json ? JSON.stringify({ table }) : figureTable(table));
} catch (error) {
  console.error(`run: ${errorMessage(error)}`);
  process.exitCode = 1;
}
