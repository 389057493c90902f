import { fork, spawnSync, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { present } from '@skep/kernel';
import { benchOptions, type BenchFigure } from '@skep/kernel/testing';

import {
  callChild,
  etcdLeader,
  killMembers,
  startBare,
  startEtcd,
  startSkep,
  statusOf,
  waitUntil,
  type BenchMember,
} from './bench-group.ts';
import type { LoadCommand } from './load-process.ts';
import type { LoadResult, LoadRun } from './wire-load.ts';

/**
 * Measures the throughput of durable writes and linearizable reads on three local members, and the failover time after
 * the leader is killed. If etcd is installed, the same load runs against three etcd members. The writes of one
 * client also run against a minimal program, `bare-member.ts`.
 */
const RUNS = [
  { kind: 'write', clients: 1 },
  { kind: 'write', clients: 64 },
  { kind: 'write', clients: 1000 },
  { kind: 'read', clients: 64 },
  { kind: 'read', clients: 1000 },
] as const;
const VALUE_BYTES = 256;
/** Both systems are long-running in production, and the JIT compiler needs time to warm up. */
const WARM_UP = { kind: 'write', clients: 64, seconds: 3 } as const;

type System = LoadCommand['system'];
type Figures = Record<string, LoadResult>;

const flags = benchOptions() as {
  readonly json: boolean;
  readonly only?: string;
  readonly seconds: number;
  readonly rounds: number;
  readonly scale: number;
  readonly soak?: number;
  readonly profile?: string;
  readonly folder: string;
};
const { scale, rounds } = flags;

function print(line: string): void {
  (flags.json ? process.stderr : process.stdout).write(`${line}\n`);
}

/** A group under test, and its load generator process. */
interface Contender {
  readonly system: System;
  readonly members: readonly BenchMember[];
  readonly leader: BenchMember;
  readonly client: ChildProcess;
  readonly figures: Figures;
}

function contender(system: System, members: readonly BenchMember[], leader: BenchMember): Contender {
  return {
    system,
    members,
    leader,
    client: fork(new URL('./load-process.ts', import.meta.url)),
    figures: {},
  };
}

async function load(
  { system, leader, client }: Contender,
  run: Omit<LoadRun, 'valueBytes'>,
): Promise<LoadResult> {
  const command: LoadCommand = { ...run, system, port: leader.clientPort, valueBytes: VALUE_BYTES * scale };
  return callChild<LoadResult>(client, command);
}

/** Alternates between the systems, so that background load affects both equally. */
async function compare(contenders: readonly Contender[]): Promise<void> {
  for (const item of contenders) {
    await load(item, item.system === 'bare' ? { ...WARM_UP, clients: 1 } : WARM_UP);
  }
  for (const { kind, clients: count } of RUNS) {
    const clients = count === 1 ? 1 : count * scale;
    const able = contenders.filter(({ system }) => system !== 'bare' || (kind === 'write' && clients === 1));
    const results = new Map(able.map((item): [Contender, LoadResult[]] => [item, []]));
    for (let round = 0; round < rounds; round += 1) {
      for (const [item, samples] of results) {
        samples.push(await load(item, { kind, clients, seconds: flags.seconds }));
      }
    }
    for (const [item, samples] of results) {
      const result = medianOf(samples);
      item.figures[`${kind} ${String(clients)}`] = result;
      printResult(
        `${item.system.padEnd(5)} ${kind.padEnd(5)} ${String(clients).padStart(5)} clients`,
        result,
      );
    }
  }
  contenders.forEach(({ client }) => client.kill());
}

/** Returns the median round, with the errors of all rounds. A single round can be an outlier. */
function medianOf(results: readonly LoadResult[]): LoadResult {
  const sorted = results.toSorted((a, b) => a.perSecond - b.perSecond);
  const errors = results.reduce((sum, result) => sum + result.errors, 0);
  return { ...present(sorted[(sorted.length - 1) >> 1], 'a round'), errors };
}

function printResult(name: string, { perSecond, p50Ms, p99Ms, errors }: LoadResult): void {
  print(
    `${name} ${perSecond.toFixed(0).padStart(7)}/s  p50 ${p50Ms.toFixed(2)} ms  p99 ${p99Ms.toFixed(2)} ms` +
      (errors > 0 ? `  ${String(errors)} errors` : ''),
  );
}

async function openSkep(folder: string): Promise<Contender> {
  const profile = flags.profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${flags.profile}`];
  const members = await startSkep(folder, profile);
  return contender('skep', members, members[0] as BenchMember);
}

/**
 * Stops the group, leader first, and returns the failover time. A profiled leader is stopped cleanly and not measured.
 */
async function closeSkep({ members, leader }: Contender): Promise<readonly number[]> {
  const rest = members.slice(1);
  if (flags.profile !== undefined) {
    await callChild(leader.process, { op: 'stop' });
    leader.process.disconnect();
    await new Promise((resolve) => leader.process.once('exit', resolve));
    await killMembers(rest);
    return [];
  }
  const startedMs = performance.now();
  await killMembers([leader]);
  await waitUntil('another leader', () => hasLeader(rest), 5);
  const electionsMs = [performance.now() - startedMs];
  await killMembers(rest);
  return electionsMs;
}

/** Runs at full load and counts spurious elections. */
async function soak(folder: string, seconds: number): Promise<void> {
  const members = await startSkep(folder);
  const leader = members[0] as BenchMember;
  const before = (await statusOf(leader)).term;
  const client = fork(new URL('./load-process.ts', import.meta.url));
  const command: LoadCommand = {
    system: 'skep',
    kind: 'write',
    port: leader.clientPort,
    clients: 1000,
    valueBytes: VALUE_BYTES,
    seconds,
  };
  const { perSecond, errors } = await callChild<LoadResult>(client, command);
  client.kill();
  const elections = (await statusOf(leader)).term - before;
  print(
    `${String(seconds)} s of writes by 1,000 clients: ${perSecond.toFixed(0)}/s, ${String(elections)} elections, ` +
      `${String(errors)} errors`,
  );
  await killMembers(members);
}

async function hasLeader(members: readonly BenchMember[]): Promise<boolean> {
  for (const member of members) {
    const { role } = await statusOf(member);
    if (role === 'leader') {
      return true;
    }
  }
  return false;
}

async function openEtcd(folder: string): Promise<Contender | undefined> {
  if (spawnSync('etcd', ['--version']).status !== 0) {
    print('etcd is not installed (apt-get install etcd-server), so there is no comparison');
    return undefined;
  }
  const members = await startEtcd(folder);
  let leader: BenchMember | undefined;
  await waitUntil('a leader of etcd', async () => (leader = await etcdLeader(members)) !== undefined);
  return contender('etcd', members, leader as unknown as BenchMember);
}

async function openBare(folder: string): Promise<Contender> {
  const members = await startBare(folder);
  return contender('bare', members, members[0] as BenchMember);
}

function ratios(skep: Figures, etcd: Figures): Record<string, number> {
  return Object.fromEntries(
    Object.entries(skep).map(([name, { perSecond }]) => [
      name,
      Math.round((perSecond / Math.max(1, etcd[name]?.perSecond ?? 0)) * 100) / 100,
    ]),
  );
}

const GOALS: Readonly<Record<string, string>> = {
  'write 1': '1.2x',
  'write 64': '4x',
  'write 1000': '10x',
  'read 64': '8x',
  'read 1000': '8x',
};

function tableOf(skep: Figures, etcd: Figures | undefined): BenchFigure[] {
  return Object.entries(skep).map(([name, { perSecond }]) => {
    const [kind, clients] = name.split(' ');
    const theirs = etcd?.[name]?.perSecond;
    const goal = GOALS[name];
    return {
      work: `${kind === 'read' ? 'linearizable reads' : 'durable writes'}, ${String(clients)} clients`,
      unit: '/s',
      value: perSecond,
      ...(theirs === undefined ? {} : { peer: { name: 'etcd', value: theirs } }),
      ...(goal === undefined ? {} : { goal }),
    };
  });
}

/** Leaves Skep's members running, for the elections. */
async function runContenders(folder: string): Promise<Record<LoadCommand['system'], Contender | undefined>> {
  const skep = flags.only === 'etcd' ? undefined : await openSkep(join(folder, 'skep'));
  const etcd = flags.only === 'skep' ? undefined : await openEtcd(join(folder, 'etcd'));
  const bare = flags.only === undefined ? await openBare(folder) : undefined;
  await compare([skep, etcd, bare].filter((item) => item !== undefined));
  await killMembers([...(etcd?.members ?? []), ...(bare?.members ?? [])]);
  return { skep, etcd, bare };
}

async function main(): Promise<void> {
  const folder = mkdtempSync(join(flags.folder, 'skep-raft-bench-'));
  try {
    if (flags.soak !== undefined) {
      await soak(join(folder, 'soak'), flags.soak);
      return;
    }
    const { skep, etcd, bare } = await runContenders(folder);
    const electionsMs = skep && (await closeSkep(skep));
    const ratio = skep === undefined || etcd === undefined ? undefined : ratios(skep.figures, etcd.figures);
    if (electionsMs !== undefined) {
      print(`election after the leader was killed: ${electionsMs.map((ms) => ms.toFixed(0)).join(', ')} ms`);
    }
    if (ratio !== undefined) {
      print(`writes and reads per second, skep / etcd: ${JSON.stringify(ratio)}`);
    }
    if (flags.json) {
      const table = skep && tableOf(skep.figures, etcd?.figures);
      process.stdout.write(
        `${JSON.stringify({ skep: skep?.figures, etcd: etcd?.figures, bare: bare?.figures, ratio, electionsMs, table })}\n`,
      );
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

await main();
