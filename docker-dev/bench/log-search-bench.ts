import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { errorMessage } from '@skep/kernel';
import { benchOptions, figureTable, median, type BenchFigure } from '@skep/kernel/testing';
import { WebSocket } from 'ws';

import { must, run } from '../lab/command.ts';
import type { Lab } from '../lab/lab.ts';
import { waitUntil } from '../lab/processes.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Benchmarks log search on three nodes, next to one `grep` per node over the same files. */
const flags = benchOptions() as { readonly json: boolean; readonly lines: number; readonly rounds: number };
const CLI = fileURLToPath(new URL('../../apps/cli/dist/swarm.mjs', import.meta.url));
const HOSTS = ['h1', 'h2', 'h3'];
const CHUNK_LINES = 10_000;
const CHUNKS = Math.ceil(flags.lines / HOSTS.length / CHUNK_LINES);
const GOAL = '1 s';

/** One line in 100 is an error. The rare line is the first of each task. */
const SCRIPT = `echo "ERROR checksum mismatch in segment 4711"
awk 'BEGIN { for (i = 0; i < ${String(CHUNK_LINES)}; i++) printf "%s GET /api/v1/orders/%d status=%d duration=%dms user=u%d %s\\n",
  i % 100 ? "INFO" : "ERROR", i * 7919, i % 100 ? 200 : 502, i % 97, i % 811, i % 100 ? "cache=hit" : "connection refused" }' >/tmp/chunk
for i in $(seq ${String(CHUNKS)}); do cat /tmp/chunk; done
echo written; exec sleep 3000`;

interface Frame {
  readonly t: string;
  readonly message?: string;
  readonly gaps?: readonly { readonly message: string }[];
  readonly searchedFromMs?: number;
  readonly histogram?: { readonly bars: readonly (readonly number[])[] };
}

interface Timing {
  readonly firstMs: number;
  readonly endMs: number;
  /** Undefined if the time limit stopped the count. */
  readonly count: number | undefined;
}

/** Sends the console's request, and measures from before the connection. */
async function search(lab: Lab, filter: object): Promise<Timing> {
  const startMs = performance.now();
  const socket = new WebSocket(`ws+unix://${lab.host('h1').paths.apiSocket}:/api/v1/logs/stream`);
  const frames: (Frame & { atMs: number })[] = [];
  socket.on('message', (data: Buffer) => {
    frames.push({ atMs: performance.now() - startMs, ...(JSON.parse(data.toString()) as Frame) });
  });
  await once(socket, 'open');
  const select = { services: ['app'] };
  socket.send(JSON.stringify({ t: 'search', select, filter, limit: 500, withHistogram: true }));
  await once(socket, 'close');
  const last = frames.findLast(({ t }) => t === 'progress');
  const failure = frames.find(({ t }) => t === 'error') ?? last?.gaps?.[0];
  if (failure !== undefined || last === undefined) {
    throw new Error(`the search failed: ${failure?.message ?? 'no response'}`);
  }
  const count = last.histogram?.bars.flat().reduce((sum, each) => sum + each, 0) ?? 0;
  const firstMs = frames.find(({ t }) => t === 'found')?.atMs ?? Number.NaN;
  return { firstMs, endMs: last.atMs, count: last.searchedFromMs === undefined ? count : undefined };
}

async function grepMs(files: readonly string[][], pattern: readonly string[]): Promise<number> {
  const startMs = performance.now();
  await Promise.all(
    files.map((paths) => must(['env', 'LC_ALL=C', 'grep', '--count', '--ignore-case', ...pattern, ...paths])),
  );
  return performance.now() - startMs;
}

/** Writes the logs, and returns the files of each node. */
async function writeLogs(lab: Lab): Promise<string[][]> {
  const swarm = [CLI, '--host', `unix://${lab.host('h1').paths.apiSocket}`];
  const options = '--mode global --stop-signal KILL --log-opt max-size=100m --log-opt max-file=1000'.split(
    ' ',
  );
  const image = (await lab.status()).sampleImage;
  await must([...swarm, 'service', 'create', '--name', 'app', ...options, image, 'sh', '-c', SCRIPT], {
    timeoutMs: 300_000,
  });
  const filesOn = async (host: string): Promise<string[]> => {
    const docker = ['docker', '--host', `unix://${lab.host(host).paths.dockerSocket}`];
    const container = (await must([...docker, 'ps', '--quiet', '--filter', 'name=app'])).trim();
    const path = (await must([...docker, 'inspect', '--format', '{{.LogPath}}', container])).trim();
    const isWritten = async (): Promise<boolean> =>
      (await run(['tail', '-n1', path])).stdout.includes('written');
    await waitUntil(`the log on ${host} is complete`, isWritten, { timeoutMs: 600_000, everyMs: 1_000 });
    const names = readdirSync(dirname(path)).filter((name) => name.startsWith(basename(path)));
    return names.map((name) => join(dirname(path), name));
  };
  return Promise.all(HOSTS.map(filesOn));
}

function peakMegabytes(pid = 0): number {
  return (
    (Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${String(pid)}/status`, 'utf8'))?.[1]) * 1024) / 1e6
  );
}

async function measure(lab: Lab): Promise<BenchFigure[]> {
  const files = await writeLogs(lab);
  const cases = [
    {
      name: 'common text',
      pattern: 'connection refused',
      isRegex: false,
      count: CHUNKS * 100 * HOSTS.length,
    },
    { name: 'rare text', pattern: 'checksum mismatch', isRegex: false, count: HOSTS.length },
    {
      name: 'rare regular expression',
      pattern: 'mismatch in segment [0-9]+',
      isRegex: true,
      count: HOSTS.length,
    },
  ];
  const agentPid = lab.host('h2').agent?.pid;
  const figures: BenchFigure[] = [
    { work: 'peak memory of an agent, before', unit: 'MB', value: peakMegabytes(agentPid) },
  ];
  const cold = await search(lab, { pattern: 'connection refused' });
  figures.push({
    work: 'common text, first match, search thread not started',
    unit: 'ms',
    value: cold.firstMs,
    goal: GOAL,
  });
  for (const { name, count, ...filter } of cases) {
    const rounds: (Timing & { peerMs: number })[] = [];
    for (let round = 0; round < flags.rounds; round += 1) {
      const timing = await search(lab, filter);
      if (timing.count !== count) {
        throw new Error(
          `${name}: expected ${String(count)} matches, got ${String(timing.count ?? 'a timeout')}`,
        );
      }
      rounds.push({ ...timing, peerMs: await grepMs(files, [filter.isRegex ? '-E' : '-F', filter.pattern]) });
    }
    const peer = { name: 'grep', value: median(rounds.map(({ peerMs }) => peerMs)) };
    figures.push(
      {
        work: `${name}, first match`,
        unit: 'ms',
        value: median(rounds.map(({ firstMs }) => firstMs)),
        goal: GOAL,
      },
      {
        work: `${name}, all matches counted`,
        unit: 'ms',
        value: median(rounds.map(({ endMs }) => endMs)),
        peer,
      },
    );
  }
  return [...figures, { work: 'peak memory of an agent, after', unit: 'MB', value: peakMegabytes(agentPid) }];
}

try {
  const table = await withTemporaryLab(
    { hosts: HOSTS.length, managers: 1, isBare: false },
    'log-search',
    measure,
  );
  console.log(flags.json ? JSON.stringify({ table }) : figureTable(table));
} catch (error) {
  console.error(`log-search: ${errorMessage(error)}`);
  process.exitCode = 1;
}
