import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

import { errorMessage } from '@skep/kernel';
import { benchOptions, figureTable, median, type BenchFigure } from '@skep/kernel/testing';
import { WebSocket } from 'ws';

import { must } from '../lab/command.ts';
import type { Lab } from '../lab/lab.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Benchmarks the time that `swarm run` adds to a program, and its two parts: the CLI's startup and the cluster's work. */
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
