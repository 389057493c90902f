import { benchOptions, figureTable, median, type BenchFigure } from '@skep/kernel/testing';

import type { Lab } from '../lab/lab.ts';
import { BenchCluster } from './bench-cluster.ts';
import { hasDocker, withDockerLab } from './docker-lab.ts';
import { measureManyTasks, measureOneReplica, measureOverlay } from './measure-deploys.ts';
import { measureLeaderLoss, measureWorkerLoss } from './measure-failover.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Benchmarks deployments and failover in a lab. Repeats the measurements with Docker if it is installed. */
const flags = benchOptions() as {
  readonly json: boolean;
  readonly 'no-peer': boolean;
  readonly only: readonly string[];
  readonly rounds: number;
  readonly scale: number;
  readonly name: string;
};
const parts = new Set(flags.only);
const { scale } = flags;

/** The measurements. A goal is either a speedup over Docker or a time limit. */
const ROWS = {
  many: { work: `start ${String(100 * scale)} replicas on one host`, goal: '12x' },
  update: { work: `forced update of ${String(100 * scale)} replicas in parallel`, goal: '12x' },
  remove: { work: `remove a service with ${String(100 * scale)} tasks`, goal: '12x' },
  one: { work: 'start 1 replica, from request to running', goal: '8x' },
  overlay: { work: `start ${String(60 * scale)} replicas on an overlay network, 3 managers`, goal: '8x' },
  write: { work: 'leader failover, until the next write succeeds', goal: '0.5 s' },
  everyWrite: { work: 'leader failover, until every manager accepts writes', goal: '1 s' },
  moved: { work: 'leader failover, until its tasks run on other nodes', goal: '3 s' },
  withdrawn5: { work: 'worker crash, 5 hosts, until its traffic is withdrawn', goal: '4 s' },
  replaced5: { work: 'worker crash, 5 hosts, until its tasks run on other nodes', goal: '4 s' },
  withdrawn30: { work: 'worker crash, 30 hosts, until its traffic is withdrawn', goal: '4 s' },
  replaced30: { work: 'worker crash, 30 hosts, until its tasks run on other nodes', goal: '4 s' },
} as const satisfies Record<string, Pick<BenchFigure, 'work' | 'goal'>>;
type Key = keyof typeof ROWS;
type Runs = Partial<Record<Key, readonly number[]>>;

interface System {
  readonly name: string;
  /** Number of rounds for the slow measurements. */
  readonly rounds: number;
  readonly inLab: <T>(
    size: { readonly hosts: number; readonly managers: number },
    work: (lab: Lab) => Promise<T>,
  ) => Promise<T>;
}

const SKEP: System = {
  name: 'Skep',
  rounds: flags.rounds,
  inLab: (size, work) => withTemporaryLab({ ...size, isBare: false }, flags.name, work),
};
/** One round is enough: a measurement that takes 30 s varies little. */
const DOCKER: System = {
  name: 'Docker',
  rounds: 1,
  inLab: (size, work) => withDockerLab(size, `${flags.name}-docker`, work),
};

async function inWarmLab<T>(
  system: System,
  size: { readonly hosts: number; readonly managers: number },
  work: (cluster: BenchCluster) => Promise<T>,
): Promise<T> {
  return system.inLab(size, async (lab) => {
    const cluster = new BenchCluster(lab, (await lab.status()).sampleImage);
    await cluster.waitReady();
    // Pull the image on every host first, so that only the start time is measured.
    const id = await cluster.createService({ name: 'warm-up', replicas: size.hosts * 2 });
    await cluster.waitRunning(id, size.hosts * 2);
    await cluster.removeService(id);
    await cluster.waitNoContainers();
    return work(cluster);
  });
}

async function repeat<T extends object | number>(
  count: number,
  work: (round: number) => Promise<T>,
): Promise<T[]> {
  const results: T[] = [];
  for (let round = 1; round <= count; round += 1) {
    const result = await work(round);
    const rounded = (_: string, value: unknown): unknown =>
      typeof value === 'number' ? Math.round(value) : value;
    console.error(`  ${JSON.stringify(result, rounded)}`);
    results.push(result);
  }
  return results;
}

async function measureDeploys(system: System): Promise<Runs> {
  if (!parts.has('many') && !parts.has('one')) {
    return {};
  }
  return inWarmLab(system, { hosts: 1, managers: 1 }, async (cluster) => {
    console.error(`${system.name}, one host: replicas, forced update, removal; then one replica`);
    const many = parts.has('many')
      ? await repeat(system.rounds, (round) => measureManyTasks(cluster, 100 * scale, round))
      : [];
    const one = parts.has('one')
      ? await repeat(system.rounds * 3, (round) => measureOneReplica(cluster, round))
      : [];
    return {
      many: many.map(({ createMs }) => createMs),
      update: many.map(({ updateMs }) => updateMs),
      remove: many.map(({ removeMs }) => removeMs),
      one,
    };
  });
}

async function measureOverlays(system: System): Promise<Runs> {
  if (!parts.has('overlay')) {
    return {};
  }
  return inWarmLab(system, { hosts: 3, managers: 3 }, async (cluster) => {
    console.error(`${system.name}, three managers: replicas on an overlay network`);
    return { overlay: await repeat(system.rounds, (round) => measureOverlay(cluster, 60 * scale, round)) };
  });
}

async function measureFailovers(system: System): Promise<Runs> {
  if (!parts.has('failover')) {
    return {};
  }
  const managers = ['h1', 'h2', 'h3'];
  return inWarmLab(system, { hosts: 4, managers: managers.length }, async (cluster) => {
    console.error(`${system.name}, three managers and a worker: power loss of the leader`);
    const runs = await repeat(system.rounds, (round) => measureLeaderLoss(cluster, managers, round));
    return {
      write: runs.map(({ firstWriteMs }) => firstWriteMs),
      everyWrite: runs.map(({ lastWriteMs }) => lastWriteMs),
      moved: runs.map(({ movedMs }) => movedMs),
    };
  });
}

/** These rows have a time limit, and no comparison with Docker. */
async function measureCrashes(system: System, hosts: '5' | '30'): Promise<Runs> {
  if (!parts.has(`crash-${hosts}`) || system !== SKEP) {
    return {};
  }
  return inWarmLab(system, { hosts: Number(hosts), managers: 3 }, async (cluster) => {
    console.error(`${system.name}, ${hosts} hosts: power loss of a worker`);
    const runs = await repeat(system.rounds, (round) => measureWorkerLoss(cluster, round));
    return {
      [`withdrawn${hosts}`]: runs.map(({ withdrawnMs }) => withdrawnMs),
      [`replaced${hosts}`]: runs.map(({ replacedMs }) => replacedMs),
    };
  });
}

async function measure(system: System): Promise<Runs> {
  return {
    ...(await measureDeploys(system)),
    ...(await measureOverlays(system)),
    ...(await measureFailovers(system)),
    ...(await measureCrashes(system, '5')),
    ...(await measureCrashes(system, '30')),
  };
}

interface Result extends BenchFigure {
  readonly runsMs: readonly number[];
  readonly maxMs: number;
}

function resultsOf(skep: Runs, docker: Runs): Result[] {
  return (Object.keys(ROWS) as Key[]).flatMap((key): Result[] => {
    const runsMs = skep[key] ?? [];
    const dockerRuns = docker[key] ?? [];
    const peer =
      dockerRuns.length === 0 ? {} : { peer: { name: 'Docker', value: median(dockerRuns) / 1000 } };
    const figure = { ...ROWS[key], unit: 's', value: median(runsMs) / 1000, ...peer } as const;
    return runsMs.length === 0 ? [] : [{ ...figure, runsMs, maxMs: Math.max(...runsMs) }];
  });
}

const isCompared = !flags['no-peer'] && hasDocker();
if (!isCompared) {
  console.error('without Docker to compare with');
}
const results = resultsOf(await measure(SKEP), isCompared ? await measure(DOCKER) : {});
console.log(flags.json ? JSON.stringify({ table: results }) : figureTable(results));
