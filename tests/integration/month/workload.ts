import { spawn, type ChildProcessByStdio } from 'node:child_process';
import { chmodSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

import { expect } from 'vitest';

import type { BuildEvent, ResponseOf } from '@skep/contract';
import { sendRequest } from '@skep/io/http';
import { withTimeout } from '@skep/io/timers';
import { SAMPLE_IMAGE, callSocket, must, mustCall, waitUntil, type Lab } from '@skep/lab';
import { buildTar } from '@skep/oci/testing';

import type { Visit } from './console-user.ts';

const WAIT = { timeoutMs: 180_000, everyMs: 150 };
/** A round starts 100 tasks: 10 in a deployment, 10 in job runs, and 80 in restarts. */
const STACK_REPLICAS = 10;
const JOB_RUNS = 10;
const CHURN = { replicas: 20, restarts: 4 };
const SHOP_PORT = 18_000;

const SERVER = ['sh', '-c', 'trap exit TERM; httpd -p 8080 -h /etc; echo started; sleep 30d & wait'];
const UPDATE = { parallelism: 0, monitor: '100ms' };

/** The work of a month, in rounds. Odd rounds use new names for everything, and remove it all again. */
export class Workload {
  readonly done = { taskStarts: 0, deployments: 0, jobRuns: 0, builds: 0, backups: 0, sessions: 0 };
  readonly #lab: Lab;
  readonly #socket: string;
  readonly #user: ChildProcessByStdio<Writable, Readable, null>;
  readonly #visits: AsyncIterator<string>;
  #shopImage = SAMPLE_IMAGE;

  constructor(lab: Lab) {
    const { apiSocket, dataRoot } = lab.host('h1').paths;
    const script = fileURLToPath(new URL('console-user.ts', import.meta.url));
    const files = [join(dataRoot, 'node', 'ca.crt'), lab.paths.adminPasswordFile];
    const [program = '', ...args] = lab.client([process.execPath, script, ...files]);
    this.#lab = lab;
    this.#socket = apiSocket;
    this.#user = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#visits = createInterface({ input: this.#user.stdout })[Symbol.asyncIterator]();
  }

  /** Deploys the services that stay for the entire run. */
  async start(): Promise<void> {
    const path = join(this.#lab.paths.root, 'backups');
    mkdirSync(path);
    chmodSync(path, 0o777);
    const churn = {
      image: SAMPLE_IMAGE,
      command: SERVER,
      deploy: { replicas: CHURN.replicas, update_config: UPDATE },
    };
    await Promise.all([this.#deploy('base', { services: { churn } }), this.#deployStack('shop', -1)]);
    // A backup fails until the volume exists.
    await this.#runJobs('shop_job');
    await this.#call('PUT', '/cluster/backup-schedule', {
      destination: { type: 'folder', path },
      frequency: { type: 'interval', intervalMs: 30 * 86_400_000 },
      retention: { last: 1 },
      passphrase: 'only for this test',
      volumes: ['shop_data'],
    });
    await waitUntil('the first backup', async () => (await this.#backups()).length > 0, WAIT);
  }

  stop(): void {
    this.#user.kill();
  }

  async round(number: number, hasBackup: boolean): Promise<void> {
    await Promise.all([this.#release(number), this.#restartChurn(), hasBackup && this.#backUp()]);
  }

  async #release(round: number): Promise<void> {
    const isFresh = round % 2 === 1;
    const stack = isFresh ? `fresh${String(round)}` : 'shop';
    await this.#deployStack(stack, round);
    const url = `http://${this.#lab.host('h3').paths.address}:${String(portOf(stack, round))}/passwd`;
    await Promise.all([
      this.#runJobs(`${stack}_job`),
      this.#visit(`${stack}_web`, round),
      must(this.#lab.client(['curl', '--fail', '--noproxy', '*', '--retry', '5', '--retry-all-errors', url])),
    ]);
    if (isFresh) {
      await this.#remove(stack);
    }
  }

  /** Every deployment changes the secret and the config. Half of them have a new image with a new tag. */
  async #deployStack(stack: string, round: number): Promise<void> {
    const current = stack === 'shop' ? this.#shopImage : SAMPLE_IMAGE;
    const image = round >= 0 && round % 4 < 2 ? await this.#build(stack, round) : current;
    this.#shopImage = stack === 'shop' ? image : this.#shopImage;
    const web = {
      image,
      command: SERVER,
      environment: { ROUND: String(round) },
      ports: [`${String(portOf(stack, round))}:8080`],
      secrets: ['token'],
      configs: ['settings'],
      deploy: {
        replicas: STACK_REPLICAS,
        update_config: UPDATE,
        labels: { 'skep.domain': `${stack}.localhost`, 'skep.domain.port': '8080' },
      },
    };
    const job = {
      image: SAMPLE_IMAGE,
      command: ['sh', '-c', 'date | tee /data/last'],
      volumes: ['data:/data'],
      deploy: {
        mode: 'replicated-job',
        placement: { constraints: ['node.hostname==h3'] },
        labels: { 'skep.schedule': 'manual', 'skep.schedule.concurrency': 'allow' },
      },
    };
    const payload = { file: './payload' };
    const file = {
      services: { web, job },
      secrets: { token: payload },
      configs: { settings: payload },
      volumes: { data: {} },
    };
    await this.#deploy(stack, file, {
      './payload': Buffer.from(`round ${String(round)}`).toString('base64'),
    });
    this.done.deployments += 1;
    this.done.taskStarts += STACK_REPLICAS;
  }

  async #deploy(stack: string, file: object, files: Record<string, string> = {}): Promise<void> {
    const body = { source: JSON.stringify(file), files };
    const { deploymentId = '' } = (await this.#call(
      'PUT',
      `/stacks/${stack}`,
      body,
    )) as ResponseOf<'deployStack'>;
    await this.#untilLive(deploymentId);
  }

  async #untilLive(deployment: string): Promise<void> {
    const get = async (): Promise<ResponseOf<'getDeployment'>> =>
      (await this.#call('GET', `/deployments/${deployment}`)) as ResponseOf<'getDeployment'>;
    await waitUntil(
      `the deployment ${deployment} ends`,
      async () => (await get()).state !== 'inProgress',
      WAIT,
    );
    const ended = await get();
    expect(ended.state, JSON.stringify(ended)).toBe('live');
  }

  async #build(stack: string, round: number): Promise<string> {
    const tag = `${stack}-web:r${String(round)}`;
    const content = `FROM ${SAMPLE_IMAGE}\nRUN --mount=type=cache,id=${tag},target=/cache echo ${tag} | tee /cache/tag /tag`;
    const context = buildTar([{ path: 'Dockerfile', type: 'file', content }]);
    const body = Buffer.concat([Buffer.from(`${JSON.stringify({ tags: [tag] })}\n`), context]);
    const target = { socketPath: this.#socket, path: `/api/v1/builds?stack=${stack}` };
    const output = await text(await sendRequest(target, { method: 'POST', body }));
    const last = JSON.parse(output.trim().split('\n').at(-1) ?? '') as BuildEvent;
    const digest = last.type === 'finished' ? last.build.images[0]?.digest : undefined;
    expect(digest, output).toBeDefined();
    this.done.builds += 1;
    return `${tag}@${digest ?? ''}`;
  }

  async #runJobs(service: string): Promise<void> {
    const path = `/services/${service}/schedule`;
    const states = async (): Promise<string[]> =>
      ((await this.#call('GET', path)) as ResponseOf<'getSchedule'>).runs
        .slice(0, JOB_RUNS)
        .map(({ state }) => state);
    for (let run = 0; run < JOB_RUNS; run += 1) {
      await this.#call('POST', `${path}/run`);
    }
    await waitUntil(`the runs of ${service} end`, async () => !(await states()).includes('running'), WAIT);
    expect(await states()).toEqual(Array.from({ length: JOB_RUNS }, () => 'succeeded'));
    this.done.jobRuns += JOB_RUNS;
    this.done.taskStarts += JOB_RUNS;
  }

  async #restartChurn(): Promise<void> {
    const running = async (): Promise<string[]> => {
      const path = '/tasks?service=base_churn&desiredState=running';
      const { items } = (await this.#call('GET', path)) as ResponseOf<'listTasks'>;
      return items.filter(({ status }) => status.state === 'running').map(({ id }) => id);
    };
    for (let restart = 0; restart < CHURN.restarts; restart += 1) {
      const before = new Set(await running());
      await this.#call('POST', '/services/base_churn/restart', {});
      const isReplaced = async (): Promise<boolean> =>
        (await running()).filter((id) => !before.has(id)).length === CHURN.replicas;
      await waitUntil('the tasks of base_churn are replaced', isReplaced, WAIT);
      this.done.taskStarts += CHURN.replicas;
    }
  }

  async #visit(service: string, round: number): Promise<void> {
    const { address } = this.#lab.host(round % 4 < 2 ? 'h1' : 'h2').paths;
    const visit: Visit = { address, service, isAbandoned: round % 3 === 0 };
    this.#user.stdin.write(`${JSON.stringify(visit)}\n`);
    const result = await withTimeout(this.#visits.next(), WAIT.timeoutMs, 'the console session timed out');
    expect(result.value).toBe('"ok"');
    this.done.sessions += 1;
  }

  /** Retention keeps a manual backup for 30 days, so the earlier ones are deleted. */
  async #backUp(): Promise<void> {
    const earlier = await this.#backups();
    await this.#call('POST', '/cluster/backups');
    for (const name of earlier) {
      await this.#call('DELETE', `/cluster/backups/${name}?force=true`);
    }
    this.done.backups += 1;
  }

  async #backups(): Promise<string[]> {
    return ((await this.#call('GET', '/cluster/backups')) as ResponseOf<'listBackups'>).items.map(
      ({ name }) => name,
    );
  }

  async #remove(stack: string): Promise<void> {
    await this.#call('DELETE', `/stacks/${stack}`);
    const request = { method: 'DELETE', path: `/api/v1/volumes/${stack}_data?node=h3&force=true` };
    const isRemoved = async (): Promise<boolean> => (await callSocket(this.#socket, request)).status === 200;
    await waitUntil(`the volume of ${stack} is removed`, isRemoved, WAIT);
  }

  #call(method: string, path: string, body?: object): Promise<unknown> {
    return mustCall(this.#socket, { method, path: `/api/v1${path}`, body, timeoutMs: WAIT.timeoutMs });
  }
}

function portOf(stack: string, round: number): number {
  return stack === 'shop' ? SHOP_PORT : SHOP_PORT + 1 + (round % 10_000);
}
