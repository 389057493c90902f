import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

import type { VolumeSetView, VolumeTransferView } from '@skep/contract';
import { SwarmError, errorMessage, present } from '@skep/kernel';
import { benchOptions, figureTable, median, type BenchFigure } from '@skep/kernel/testing';

import type { Host } from '../lab/host.ts';
import type { Lab } from '../lab/lab.ts';
import { waitUntil } from '../lab/processes.ts';
import { BenchDatabase, WAIT } from './bench-database.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Runs pgbench on a replicated and on a plain volume of one host, then switches the replicated one over and crashes it. */

const flags = benchOptions() as {
  readonly json: boolean;
  readonly mb: number;
  readonly seconds: number;
  readonly clients: number;
  readonly rounds: number;
};

const IDLE_SECONDS = 30;
/** The server stops, and its last writes are replicated. */
const SETTLE_MS = 20_000;
const TICKS_PER_SECOND = 100;

const secondsSince = (startMs: number): number => (performance.now() - startMs) / 1000;
const report = (step: string): boolean => process.stderr.write(`${step}\n`);

/** The CPU time of swarmd and of the programs that it has run, and the bytes on the host's interface. */
function usageOf({ agent }: Host): { readonly cpuSeconds: number; readonly bytes: number } {
  const proc = `/proc/${String(agent?.pid)}`;
  const ticks = readFileSync(`${proc}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ')
    .slice(11, 15);
  const counters =
    /^\s*eth0:(.*)$/m
      .exec(readFileSync(`${proc}/net/dev`, 'utf8'))?.[1]
      ?.trim()
      .split(/\s+/) ?? [];
  return {
    cpuSeconds: ticks.reduce((sum, each) => sum + Number(each), 0) / TICKS_PER_SECOND,
    bytes: Number(counters[0]) + Number(counters[8]),
  };
}

class ReplicationBench {
  readonly #lab: Lab;
  readonly #plain: BenchDatabase;
  readonly #replicated: BenchDatabase;

  constructor(lab: Lab) {
    this.#lab = lab;
    this.#plain = new BenchDatabase(lab, 'plain', 5501);
    this.#replicated = new BenchDatabase(lab, 'replicated', 5502);
  }

  async run(): Promise<BenchFigure[]> {
    report(`creating two databases of ${String(flags.mb)} MB`);
    await Promise.all([this.#plain.create(flags.mb), this.#replicated.create(flags.mb)]);
    const before = await this.#idleUsage();
    const conversion = await this.#convert();
    const after = await this.#idleUsage();
    const idle = (work: string, unit: '%' | 'KB', value: number, without: number): BenchFigure => ({
      work: `idle: ${work}`,
      unit,
      value,
      peer: { name: 'no standby', value: without },
    });
    return [
      ...conversion,
      idle('CPU of swarmd on both hosts', '%', after.cpuPercent, before.cpuPercent),
      idle('traffic of both hosts in a second', 'KB', after.kilobytes, before.kilobytes),
      ...(await this.#compareRates()),
      ...(await this.#switchOver()),
      ...(await this.#crash()),
    ];
  }

  async #set(): Promise<VolumeSetView | undefined> {
    return (await this.#replicated.api<{ items: VolumeSetView[] }>('GET', '/volume-sets')).items[0];
  }

  async #waitForStandby(): Promise<void> {
    const isCurrent = async (): Promise<boolean> => {
      const { standbys = [], problems: [problem] = [], transfer } = (await this.#set()) ?? {};
      if (problem !== undefined) {
        throw new SwarmError('internal', `${problem.code}: ${problem.detail ?? ''}`);
      }
      return transfer === undefined && (standbys[0]?.lagMs ?? Infinity) < 5_000;
    };
    await waitUntil('the standby is current', isCurrent, { ...WAIT, everyMs: 500 });
    await this.#replicated.waitFor('ready');
  }

  /** PostgreSQL also writes without clients, so it is stopped. */
  async #idleUsage(): Promise<{ readonly cpuPercent: number; readonly kilobytes: number }> {
    report('idle');
    await this.#replicated.scale(0);
    await delay(SETTLE_MS);
    const total = (): { cpuSeconds: number; bytes: number } =>
      ['h2', 'h3']
        .map((name) => usageOf(this.#lab.host(name)))
        .reduce((a, b) => ({ cpuSeconds: a.cpuSeconds + b.cpuSeconds, bytes: a.bytes + b.bytes }));
    const start = total();
    await delay(IDLE_SECONDS * 1000);
    const end = total();
    await this.#replicated.scale(1);
    await this.#replicated.waitFor('ready');
    return {
      cpuPercent: (100 * (end.cpuSeconds - start.cpuSeconds)) / IDLE_SECONDS,
      kilobytes: (end.bytes - start.bytes) / 1000 / IDLE_SECONDS,
    };
  }

  async #convert(): Promise<BenchFigure[]> {
    report('conversion and first sync');
    const startMs = performance.now();
    await this.#replicated.setLabels({ 'skep.standbys': '1', 'skep.failover': 'automatic' });
    await this.#waitForStandby();
    const value = secondsSince(startMs);
    const { items } = await this.#replicated.api<{ items: VolumeTransferView[] }>('GET', '/volume-transfers');
    const { stoppedAtMs = 0, endedAtMs = 0 } = present(items[0], 'conversion');
    return [
      { work: 'conversion: until the standby is current', unit: 's', value },
      { work: 'conversion: downtime', unit: 's', value: (endedAtMs - stoppedAtMs) / 1000 },
    ];
  }

  /** The rounds alternate, so that both volumes see the same noise. */
  async #compareRates(): Promise<BenchFigure[]> {
    const [plain, replicated, lags]: [number[], number[], number[]] = [[], [], []];
    for (let round = 1; round <= flags.rounds; round += 1) {
      plain.push(await this.#plain.pgbench(flags.seconds, flags.clients));
      await this.#plain.checkpoint();
      const load = this.#replicated.pgbench(flags.seconds, flags.clients);
      for (const startMs = performance.now(); secondsSince(startMs) < flags.seconds;) {
        await delay(1_100);
        lags.push((await this.#set())?.standbys[0]?.lagMs ?? Infinity);
      }
      replicated.push(await load);
      await this.#replicated.checkpoint();
      await this.#waitForStandby();
      report(
        `pgbench round ${String(round)}: plain ${String(plain.at(-1))}, replicated ${String(replicated.at(-1))}`,
      );
    }
    const peer = { name: 'plain volume', value: median(plain) };
    return [
      {
        work: `pgbench, ${String(flags.clients)} clients`,
        unit: '/s',
        value: median(replicated),
        peer,
        goal: '0.7x',
      },
      { work: 'lag under pgbench: median', unit: 's', value: median(lags) / 1000 },
      { work: 'lag under pgbench: maximum', unit: 's', value: Math.max(...lags) / 1000, goal: '10' },
    ];
  }

  async #switchOver(): Promise<BenchFigure[]> {
    report('switchover');
    const database = this.#replicated;
    const load = database.pgbench(flags.seconds + 60, flags.clients);
    await delay(10_000);
    const body = { volume: database.name };
    let { item } = await database.api<{ item: VolumeTransferView }>(
      'POST',
      '/volume-transfers/promote',
      body,
    );
    const enteredAtMs = new Map<string, number>();
    while (item.endedAtMs === undefined) {
      await delay(50);
      ({ item } = await database.api<{ item: VolumeTransferView }>('GET', `/volume-transfers/${item.id}`));
      enteredAtMs.set(item.phase, enteredAtMs.get(item.phase) ?? Date.now());
    }
    if (item.phase !== 'completed') {
      throw new SwarmError('internal', `the switchover failed: ${item.error ?? ''}`);
    }
    await database.waitFor('ready');
    const { stoppedAtMs = 0, endedAtMs } = item;
    const downMs = Date.now() - stoppedAtMs;
    const stoppedMs = enteredAtMs.get('syncing') ?? enteredAtMs.get('switching') ?? stoppedAtMs;
    await load;
    await this.#waitForStandby();
    return [
      {
        work: 'switchover: between stop and start',
        unit: 's',
        value: (endedAtMs - stoppedMs) / 1000,
        goal: '5',
      },
      { work: 'switchover: downtime with stop and start', unit: 's', value: downMs / 1000 },
    ];
  }

  async #crash(): Promise<BenchFigure[]> {
    report('crash');
    const database = this.#replicated;
    const load = database.pgbench(20, flags.clients);
    await delay(15_000);
    const { node } = present((await this.#set())?.primary, 'primary');
    const [startMs, crashedAtMs] = [performance.now(), Date.now()];
    await this.#lab.crash(node);
    await database.waitFor('starting');
    const value = secondsSince(startMs);
    await database.waitFor('ready');
    const recoveredSeconds = secondsSince(startMs);
    await load;
    const { stateAtMs } = present((await this.#set())?.lastFailover, 'failover');
    return [
      { work: 'crash: until the server responds', unit: 's', value, goal: '30' },
      { work: 'crash: until it has recovered', unit: 's', value: recoveredSeconds },
      { work: 'crash: lost writes', unit: 's', value: (crashedAtMs - stateAtMs) / 1000 },
    ];
  }
}

try {
  const options = { hosts: 3, managers: 3, isBare: false };
  const figures = await withTemporaryLab(options, 'replication', (lab) => new ReplicationBench(lab).run());
  console.log(flags.json ? JSON.stringify({ table: figures }) : figureTable(figures));
} catch (error) {
  console.error(`replication: ${errorMessage(error)}`);
  process.exitCode = 1;
}
