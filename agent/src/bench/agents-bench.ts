import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { spawn } from '@skep/io/process';
import { errorMessage } from '@skep/kernel';
import { benchOptions, type BenchFigure } from '@skep/kernel/testing';

import { BenchFleet } from './bench-fleet.ts';
import { NODE_SUBNET, shapeOf } from './fleet-shape.ts';
import { Scenarios, type ScenarioResult } from './scenarios.ts';

/** Runs the real agent code of many nodes against three real managers. `fleet-shape.ts` describes the cluster. */
const flags = benchOptions() as {
  readonly json: boolean;
  readonly scale: number;
  readonly nodes?: number;
  readonly only: readonly string[];
  readonly proxies?: number;
  readonly 'no-network': boolean;
  readonly timeout: number;
  readonly manager: string;
  readonly profile?: string;
  readonly folder: string;
};

const COLUMNS: Readonly<Record<Exclude<keyof ScenarioResult, 'scenario' | 'hasLostLeadership'>, string>> = {
  seconds: 'time s',
  falseDown: 'false down',
  blockCpuMs: 'block ms',
  blockOutsideGcMs: '(no GC) ms',
  blockWallMs: '(wall) ms',
  leaderCpuSeconds: 'leader s',
  mainThreadSeconds: '(main) s',
  leaderMb: 'leader MB',
  heapMb: '(heap) MB',
  diskMb: 'disk MB',
  sentMb: 'sent MB',
  messages: 'messages',
  completeUpdates: 'complete',
  agentCpuSeconds: 'agents s',
  agentLagMs: 'lag ms',
};

const row = (name: string, cells: readonly string[]): string =>
  name.padEnd(20) + cells.map((cell) => cell.padStart(11)).join('');

function rowOf(result: ScenarioResult): string {
  const values = Object.keys(COLUMNS).map((key) => result[key as keyof typeof COLUMNS]);
  return row(
    result.scenario,
    values.map((value) => value.toFixed(value < 100 && value % 1 > 0 ? 1 : 0)),
  );
}

const figuresOf = ({ scenario, seconds, blockCpuMs, leaderMb }: ScenarioResult): BenchFigure[] => [
  { work: `${scenario}: time to converge`, unit: 's', value: seconds },
  { work: `${scenario}: the leader's longest block`, unit: 'ms', value: blockCpuMs, goal: '100 ms' },
  { work: `${scenario}: the leader's memory`, unit: 'MB', value: leaderMb, goal: '1000 MB' },
];

async function measure(directory: string): Promise<void> {
  const shape = shapeOf(flags.scale, flags.nodes);
  const print = flags.json ? console.error : console.log;
  const results: ScenarioResult[] = [];
  const fleet = new BenchFleet({
    shape,
    directory,
    program: resolve(flags.manager),
    proxies: flags.proxies,
    hasNetworkPlanner: !flags['no-network'],
  });
  const scenarios = new Scenarios(fleet, {
    shape,
    timeoutMs: flags.timeout * 1000,
    profileDirectory: flags.profile,
    onResult: (result) => {
      results.push(result);
      print(rowOf(result) + (result.hasLostLeadership ? '  (unplanned election)' : ''));
    },
  });
  print(
    Object.entries(shape)
      .map(([name, count]) => `${String(count)} ${name}`)
      .join(', '),
  );
  try {
    await fleet.create();
    print(row('', Object.values(COLUMNS)));
    await scenarios.coldStart();
    const later = {
      leader: () => scenarios.loseLeader(),
      nodes: () => scenarios.loseNodes(),
      update: () => scenarios.updateEverything(),
    };
    for (const name of flags.only) {
      await later[name as keyof typeof later]();
    }
  } catch (error) {
    console.error(errorMessage(error));
    process.exitCode = 1;
  } finally {
    await fleet.close();
  }
  if (flags.json) {
    console.log(JSON.stringify({ shape, results, table: results.flatMap(figuresOf) }));
  }
  if (process.exitCode !== undefined) {
    // The scenario that has failed is still polling.
    process.stdout.write('', () => process.exit());
  }
}

/** Runs this program again in its own namespaces, so that no connection leaves it and no process outlives it. */
async function runIsolated(): Promise<void> {
  const directory = mkdtempSync(join(flags.folder, 'skep-agents-'));
  if (flags.profile !== undefined) {
    mkdirSync(flags.profile, { recursive: true });
  }
  const setup = `ip link set lo up && ip address add ${NODE_SUBNET} dev lo && exec "$@"`;
  const program = [process.execPath, ...process.execArgv, import.meta.filename, directory];
  const child = spawn(
    'unshare',
    ['--net', '--pid', '--mount-proc', '--kill-child', 'sh', '-c', setup, 'sh', ...program],
    {
      stdio: 'inherit',
    },
  );
  ['SIGINT', 'SIGTERM'].forEach((signal) => process.on(signal, () => child.kill('SIGKILL')));
  const [code] = (await once(child, 'exit')) as [number | null];
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  process.exitCode = code ?? 1;
}

const [, , dataDirectory] = process.argv;
await (dataDirectory === undefined ? runIsolated() : measure(dataDirectory));
