import { setTimeout as sleep } from 'node:timers/promises';

import type { PreviewsView } from '@skep/contract';
import type { GiteaUser } from '@skep/controlplane/testing';
import { errorMessage } from '@skep/kernel';
import { benchOptions, figureTable, median, type BenchFigure } from '@skep/kernel/testing';
import { mustCall, run, waitUntil, type Lab } from '@skep/lab';
import { cpuMs } from '@skep/lab/bench/process-cpu';
import { withTemporaryLab } from '@skep/lab/bench/temporary-lab';

import { startLabGitea, type LabGitea } from '../integration/lab-gitea.ts';

/** Benchmarks previews with a real Gitea and real containers. */
const flags = benchOptions() as { readonly json: boolean; readonly previews: number };
const ROUNDS = 5;
/** After work, the manager collects its garbage for a while. */
const SETTLE_MS = 30_000;
const IDLE_MS = 60_000;

const filesOf = (image: string): Record<string, string> => ({
  'compose.yaml': `services:
  web:
    build: ./web
    stop_signal: SIGKILL
    deploy: { labels: { skep.domain: shop.test, skep.domain.port: 3000 } }`,
  'web/Dockerfile': `FROM ${image}\nRUN mkdir /site && echo ok >/site/index.html\nCMD ["httpd", "-f", "-p", "3000", "-h", "/site"]`,
});

class Bench {
  readonly #lab: Lab;
  readonly #gitea: LabGitea;
  readonly #user: GiteaUser;
  readonly #repo: string;

  constructor(lab: Lab, gitea: LabGitea, user: GiteaUser, repo: string) {
    [this.#lab, this.#gitea, this.#user, this.#repo] = [lab, gitea, user, repo];
  }

  #call(method: string, path: string, body?: object): Promise<unknown> {
    return mustCall(this.#lab.host('h1').paths.apiSocket, {
      method,
      path: `/api/v1/stacks/shop/${path}`,
      body,
    });
  }

  async deployStack(): Promise<void> {
    const { server, inbound, webhooks } = this.#gitea;
    await server.commitFiles(this.#user, this.#repo, 'main', filesOf((await this.#lab.status()).sampleImage));
    const body = { address: `${inbound.url}/${this.#repo}.git`, build: {} };
    // The request fails with 503, and the deploy follows the build.
    await this.#call('PUT', 'git', body).catch(() => undefined);
    const isDeployed = (): Promise<boolean> => this.#call('GET', 'git').then(Boolean, () => false);
    await waitUntil('the stack is deployed', isDeployed, { timeoutMs: 60_000, everyMs: 500 });
    const { webhook } = (await this.#call('PATCH', 'git', { webhook: true })) as {
      webhook: { path: string; secret: string };
    };
    await server.addWebhook(this.#repo, webhooks.url + webhook.path, webhook.secret, ['pull_request_only']);
  }

  async enable(): Promise<void> {
    const settings = {
      domain: 'preview.test',
      forge: 'gitea',
      isPublic: true,
      maxCount: 100,
      sleepAfterMs: 10_000,
    };
    await this.#call('PATCH', 'previews', { ...settings, token: this.#user.token });
  }

  /** Opens a pull request that changes no file of the image. Returns the time just before that. */
  async propose(number: number): Promise<number> {
    const [{ server }, branch] = [this.#gitea, `change-${String(number)}`];
    await server.commitFiles(this.#user, this.#repo, branch, { 'notes.txt': branch }, { from: 'main' });
    const startMs = performance.now();
    await server.openPullRequest(this.#user, this.#repo, branch);
    return startMs;
  }

  async timeToReachable(number: number): Promise<number> {
    const startMs = await this.propose(number);
    const to = `::${this.#lab.host('h2').paths.address}:`;
    const url = `https://shop-pr-${String(number)}.preview.test/`;
    const curl = this.#lab.client([
      'curl',
      '-sk',
      '--max-time',
      '2',
      '--noproxy',
      '*',
      '--connect-to',
      to,
      url,
    ]);
    await waitUntil(url, async () => (await run(curl)).stdout === 'ok\n', {
      timeoutMs: 60_000,
      everyMs: 100,
    });
    return performance.now() - startMs;
  }

  async allAsleep(count: number): Promise<void> {
    const isDone = async (): Promise<boolean> =>
      ((await this.#call('GET', 'previews')) as PreviewsView).items.filter(({ isSleeping }) => isSleeping)
        .length === count;
    await waitUntil('all previews sleep', isDone, { timeoutMs: 900_000, everyMs: 2000 });
  }

  async removeAll(): Promise<void> {
    await this.#call('DELETE', 'previews');
    const isDone = async (): Promise<boolean> =>
      ((await this.#call('GET', 'previews')) as PreviewsView).items.length === 0;
    await waitUntil('all previews are removed', isDone, { timeoutMs: 300_000, everyMs: 1000 });
  }

  /** Returns the CPU usage of the manager, in percent of one core. */
  async idleCpu(): Promise<number> {
    const pid = this.#lab.host('h1').manager?.pid;
    await sleep(SETTLE_MS);
    const beforeMs = cpuMs(pid);
    await sleep(IDLE_MS);
    return (100 * (cpuMs(pid) - beforeMs)) / IDLE_MS;
  }
}

async function measure(bench: Bench): Promise<BenchFigure[]> {
  await bench.deployStack();
  await bench.enable();
  // The first preview fills the build cache of its project.
  await bench.timeToReachable(1);
  const times: number[] = [];
  const count = Math.max(flags.previews, ROUNDS + 1);
  for (let number = 2; number <= count; number += 1) {
    if (times.length < ROUNDS) {
      times.push(await bench.timeToReachable(number));
    } else {
      await bench.propose(number);
    }
  }
  await bench.allAsleep(count);
  const asleep = await bench.idleCpu();
  // A manager that has just started is still compiling its code, so the baseline comes last.
  await bench.removeAll();
  const without = await bench.idleCpu();
  return [
    { work: 'pull request to reachable preview, median', unit: 'ms', value: median(times) },
    {
      work: 'pull request to reachable preview, slowest',
      unit: 'ms',
      value: Math.max(...times),
      goal: '10000 ms',
    },
    { work: 'CPU usage of the leader without previews', unit: '%', value: without },
    { work: `added by ${String(count)} sleeping previews`, unit: '%', value: asleep - without, goal: '1 %' },
  ];
}

async function inLab(lab: Lab): Promise<BenchFigure[]> {
  const gitea = await startLabGitea(lab, 'h1');
  try {
    const user = await gitea.server.createUser('ada');
    return await measure(new Bench(lab, gitea, user, await gitea.server.createRepository(user, 'shop')));
  } finally {
    await gitea.stop();
  }
}

try {
  const table = await withTemporaryLab({ hosts: 2, managers: 1, isBare: false }, 'previews', inLab);
  console.log(flags.json ? JSON.stringify({ table }) : figureTable(table));
} catch (error) {
  console.error(`previews: ${errorMessage(error)}`);
  process.exitCode = 1;
}
