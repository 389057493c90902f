import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';

import { errorMessage } from '@skep/kernel';
import { benchOptions, figureTable, median, type BenchFigure } from '@skep/kernel/testing';

import { must } from '../lab/command.ts';
import type { Lab } from '../lab/lab.ts';
import { mustCall } from '../lab/local-api.ts';
import { SAMPLE_IMAGE } from '../lab/paths.ts';
import { waitUntil } from '../lab/processes.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Benchmarks the wake of a sleeping service, the abort of a failing canary, and the accuracy of a canary's share. */
const flags = benchOptions() as {
  readonly json: boolean;
  readonly only: readonly string[];
  readonly wakes: number;
  readonly aborts: number;
  readonly requests: number;
};

const HOSTS = ['h1', 'h2', 'h3'];
const WAIT = { timeoutMs: 120_000, everyMs: 250 };
const REQUESTS_PER_SECOND = 50;
/** Lets the cluster finish the work of the previous round, and the proxies apply a change. */
const SETTLE_MS = 1500;
const OWN_START_MAX_MS = 9000;

const serve = (text: string): string => `mkdir /site; echo ${text} >/site/index.html; exec httpd -f -h /site`;
const FAIL = String.raw`mkdir -p /site/cgi-bin; cd /site; printf '#!/bin/sh\nprintf "Status: 500 Error\\r\\n\\r\\n"' >cgi-bin/index.cgi; chmod +x cgi-bin/*; exec httpd -f`;

interface ServiceState {
  readonly sleeping?: unknown;
  readonly lastGood?: unknown;
  readonly stagedUpdate?: { readonly weight: number };
  readonly tasks: { readonly running: number };
}

/** A stack with one service, at the domain `NAME.test`. */
class App {
  readonly #lab: Lab;
  readonly #name: string;

  constructor(lab: Lab, name: string) {
    this.#lab = lab;
    this.#name = name;
  }

  async deploy(script: string, settings: object): Promise<void> {
    const domain = { hosts: `${this.#name}.test`, port: 80, certificate: 'none' };
    const web = {
      image: SAMPLE_IMAGE,
      command: ['sh', '-c', script],
      stop_signal: 'KILL',
      'x-skep': { domain, ...settings },
    };
    await this.#call('PUT', `/stacks/${this.#name}`, { source: JSON.stringify({ services: { web } }) });
  }

  until(what: string, isReached: (service: ServiceState) => boolean): Promise<void> {
    const read = () => this.#call('GET', `/services/${this.#name}_web`) as Promise<ServiceState>;
    return waitUntil(`${this.#name} ${what}`, async () => isReached(await read()), WAIT);
  }

  /** Waits until the next release would be compared with the running one. */
  async untilProven(): Promise<void> {
    const isLive = async (): Promise<boolean> => {
      const { items } = (await this.#call('GET', `/deployments?stack=${this.#name}`)) as {
        items: { state: string }[];
      };
      return items.some(({ state }) => state === 'live');
    };
    await waitUntil(`${this.#name} is live`, isLive, WAIT);
  }

  async remove(): Promise<void> {
    await this.#call('DELETE', `/stacks/${this.#name}`);
  }

  /** Returns the command for `count` consecutive requests to a host, from a client without cookies. */
  curl(round: number, count: number, ...options: string[]): string[] {
    const { address } = this.#lab.host(HOSTS[round % HOSTS.length] ?? '').paths;
    const target = ['--noproxy', '*', '--connect-to', `::${address}:`];
    return this.#lab.client([
      'curl',
      '-sS',
      ...target,
      ...options,
      `http://${this.#name}.test/?[1-${String(count)}]`,
    ]);
  }

  #call(method: string, path: string, body?: object): Promise<unknown> {
    return mustCall(this.#lab.host('h1').paths.apiSocket, { method, path: `/api/v1${path}`, body });
  }
}

function summarize(
  work: string,
  unit: BenchFigure['unit'],
  values: readonly number[],
  goal: string,
): BenchFigure[] {
  return [
    { work: `${work}, median`, unit, value: median(values), goal },
    { work: `${work}, slowest`, unit, value: Math.max(...values), goal },
  ];
}

/** The start times differ, so that they do not all end at the same phase of a periodic check. */
async function measureWakes(lab: Lab): Promise<BenchFigure[]> {
  const rounds = Array.from({ length: flags.wakes }, (_, round) => ({
    app: new App(lab, `idle${String(round)}`),
    ownStartMs: Math.round((round * OWN_START_MAX_MS) / flags.wakes),
  }));
  for (const { app, ownStartMs } of rounds) {
    await app.deploy(`usleep ${String(ownStartMs * 1000)}; ${serve('awake')}`, { sleep: '10s' });
  }
  for (const { app } of rounds) {
    await app.until('sleeps', ({ sleeping, tasks }) => sleeping !== undefined && tasks.running === 0);
  }
  const addedMs: number[] = [];
  for (const [round, { app, ownStartMs }] of rounds.entries()) {
    await delay(SETTLE_MS);
    const seconds = await must(app.curl(round, 1, '--fail', '-o', '/dev/null', '-w', '%{time_total}'));
    addedMs.push(Number(seconds) * 1000 - ownStartMs);
  }
  await Promise.all(rounds.map(({ app }) => app.remove()));
  return summarize('first response of a sleeping service, without its own start', 'ms', addedMs, '500 ms');
}

/** Deploys a revision that returns only errors. Returns the times of the deploy and of all errors that the client got. */
async function failOnce(app: App, round: number): Promise<{ deployMs: number; errorsMs: number[] }> {
  const rate = ['--rate', `${String(REQUESTS_PER_SECOND)}/s`];
  const [program = '', ...args] = app.curl(
    round,
    1e6,
    ...rate,
    '-o',
    '/dev/null',
    '-w',
    '%{stderr}%{http_code}\n',
  );
  const client = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] });
  const closed = once(client, 'close');
  const errorsMs: number[] = [];
  createInterface({ input: client.stderr }).on('line', (status) => {
    if (status !== '200') {
      errorsMs.push(performance.now());
    }
  });
  try {
    const deployMs = performance.now();
    await app.deploy(FAIL, { update: { strategy: 'canary' } });
    await app.until(
      'is rolled back',
      ({ stagedUpdate, lastGood }) => (stagedUpdate ?? lastGood) === undefined,
    );
    await delay(SETTLE_MS);
    if (errorsMs.length === 0) {
      throw new Error('the canary was rolled back before it got a request');
    }
    return { deployMs, errorsMs };
  } finally {
    client.kill();
    await closed;
  }
}

async function measureAborts(lab: Lab): Promise<BenchFigure[]> {
  const app = new App(lab, 'failing');
  await app.deploy(serve('good'), { update: { strategy: 'canary' } });
  await app.untilProven();
  const [sinceDeploy, sinceError]: [number[], number[]] = [[], []];
  for (let round = 0; round < flags.aborts; round += 1) {
    const { deployMs, errorsMs } = await failOnce(app, round);
    sinceDeploy.push((Math.max(...errorsMs) - deployMs) / 1000);
    sinceError.push((Math.max(...errorsMs) - Math.min(...errorsMs)) / 1000);
  }
  await app.remove();
  return [
    ...summarize('failing canary, from its first error to its last', 's', sinceError, '15 s'),
    ...summarize('failing canary, from its deploy to its last error', 's', sinceDeploy, '15 s'),
  ];
}

async function measureWeights(lab: Lab): Promise<BenchFigure[]> {
  const app = new App(lab, 'split');
  await app.deploy(serve('good'), {});
  await app.untilProven();
  const figures: BenchFigure[] = [];
  for (const weight of [10, 50]) {
    const revision = `canary${String(weight)}`;
    await app.deploy(serve(revision), {
      update: { strategy: 'canary', steps: [weight], 'max-latency': 'off' },
    });
    await app.until(`gets ${String(weight)}%`, ({ stagedUpdate }) => stagedUpdate?.weight === weight);
    await delay(SETTLE_MS);
    const count = Math.ceil(flags.requests / HOSTS.length);
    const outputs = await Promise.all(HOSTS.map((_, round) => must(app.curl(round, count, '--fail'))));
    const served = outputs.flatMap((output) => output.split('\n')).filter((body) => body === revision);
    figures.push({
      work: `share of a canary at ${String(weight)}%`,
      unit: '%',
      value: (100 * served.length) / (count * HOSTS.length),
      goal: `${String(weight - 2)} to ${String(weight + 2)} %`,
    });
  }
  return figures;
}

const PARTS = { wake: measureWakes, abort: measureAborts, weights: measureWeights };

async function measure(lab: Lab): Promise<BenchFigure[]> {
  const table: BenchFigure[] = [];
  for (const [name, part] of Object.entries(PARTS)) {
    table.push(...(flags.only.includes(name) ? await part(lab) : []));
  }
  return table;
}

try {
  const table = await withTemporaryLab(
    { hosts: HOSTS.length, managers: 3, isBare: false },
    'traffic',
    measure,
  );
  console.log(flags.json ? JSON.stringify({ table }) : figureTable(table));
} catch (error) {
  console.error(`traffic: ${errorMessage(error)}`);
  process.exitCode = 1;
}
