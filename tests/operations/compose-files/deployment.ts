import { expect } from 'vitest';

import type { PayloadSpec, StackSpecs } from '@skep/compose';
import type { Client, Plan, ServiceView, TaskView } from '@skep/contract';
import { waitUntil } from '@skep/lab';

import { FOLDER, VARIABLES, readStack, textOf } from '../../compose/stack-files.ts';
import { expectOrder, expectReport } from './expectations.ts';
import type { Machine } from './machine.ts';
import type { ResourceLimiter } from './resource-limiter.ts';
import { mustExit, isCreatedByTest, stubOverrides, tcpPorts } from './stub.ts';
import { parseReports, type TaskReport } from './task-report.ts';

/** Content of the secrets and configs that a file declares as external. */
const EXTERNAL_CONTENT = 'made before the stack';
const MESH = { timeout: 30_000, interval: 500 };
const STACK_LABEL = 'com.docker.stack.namespace';

export interface PortLocation {
  readonly nodeId: string | undefined;
  /** Host IP that the port is bound to. The request is then sent from that node. */
  readonly address: string | undefined;
}

export interface Cluster {
  readonly client: Client;
  /**
   * Serializes the requests that need the manager's compose parser. It handles one request at a time at low priority, and
   * returns 429 for a request that waits 15 s (docs/reference/compose.md). On a busy machine a few queued requests reach that limit.
   */
  readonly parser: ResourceLimiter;
  readonly image: string;
  readonly machine: Machine;
  /** Reads a line from each port, through any node or, with a location, through a task's node. */
  readonly probe: (ports: readonly number[], location: PortLocation | undefined) => Promise<string[]>;
}

const base64 = (data: Uint8Array | string): string => Buffer.from(data).toString('base64');

/** Deploys, checks and removes one Compose file. */
export class Deployment {
  readonly #cluster: Cluster;
  readonly #name: string;
  readonly #source: string;
  readonly #stack: StackSpecs;
  readonly #files: Readonly<Record<string, string>>;

  constructor(file: string, cluster: Cluster) {
    this.#cluster = cluster;
    this.#name = file.replace(/\.yaml$/, '');
    const text = textOf(file);
    const options = { name: this.#name, bringsMounted: true };
    const original = readStack(text, options);
    expect(original.errors).toEqual([]);
    this.#source = `${text}\n---\n${stubOverrides(original.stack!, cluster.image, cluster.machine)}\n`;
    const { stack, errors, files } = readStack(this.#source, options);
    expect(errors).toEqual([]);
    this.#stack = stack!;
    this.#files = Object.fromEntries(Object.entries(files).map(([path, data]) => [path, base64(data)]));
  }

  /** Published ports, which no other stack may use at the same time. */
  get wants(): string[] {
    return this.#stack.services.flatMap(({ endpoint }) =>
      (endpoint?.ports ?? []).map(
        ({ publishedPort = '', protocol }) => `${String(publishedPort)}/${protocol}`,
      ),
    );
  }

  /** Bind-mounted host directories that the test must create. */
  get hostFolders(): string[] {
    return this.#stack.services
      .flatMap(({ task }) => task.container.mounts ?? [])
      .flatMap(({ type, source = '' }) => (type === 'bind' && isCreatedByTest(source) ? [source] : []));
  }

  /** Names of the volumes that must exist before the deploy. */
  get externalVolumes(): string[] {
    return this.#stack.services
      .flatMap(({ task }) => task.container.mounts ?? [])
      .flatMap(({ source, volume }) =>
        volume !== undefined && volume.labels === undefined ? (source ?? []) : [],
      );
  }

  /** Deploys and checks the stack, and removes it even if a check fails. */
  async run(): Promise<void> {
    await this.#createExternal();
    try {
      await this.#check();
    } finally {
      await this.#remove();
    }
  }

  async #check(): Promise<void> {
    await this.#deploy(this.#source);
    const { services, tasks, reports } = await this.#waitForConvergence();
    for (const spec of this.#stack.services) {
      const serviceTasks = tasks.filter(({ serviceName }) => serviceName === spec.name);
      serviceTasks.forEach(({ id }) => expectReport(spec, reports.get(id)!, (name) => this.#textOf(name)));
    }
    expectOrder(this.#stack, tasks);
    await this.#expectResponses(services, tasks);
    expect(changesOf(await this.#deploy(this.#source)), 'the same text again').toEqual([]);
    const { client, parser } = this.#cluster;
    const { source } = await parser.take([], () =>
      client.call('exportStack', { params: { stack: this.#name } }),
    );
    expect(changesOf(await this.#deploy(source)), source).toEqual([]);
    const tasksAfter = await this.#tasks();
    expect(tasksAfter.map(({ id }) => id).sort()).toEqual(tasks.map(({ id }) => id).sort());
  }

  async #deploy(source: string): Promise<Plan> {
    const variables = { ...VARIABLES, STACK_FOLDER: FOLDER };
    const { client, parser } = this.#cluster;
    const request = { params: { stack: this.#name }, body: { source, variables, files: this.#files } };
    const { plan } = await parser.take([], () => client.call('deployStack', request));
    return plan;
  }

  async #tasks(): Promise<TaskView[]> {
    const { items } = await this.#cluster.client.call('listTasks', { query: { stack: this.#name } });
    // A node releases a removed service's port after a short delay, and restarts a task that failed to bind it.
    return items.filter(({ status }) => !(status.err ?? '').endsWith('port is already allocated'));
  }

  /** Waits until every service is running or has completed as expected, and every task has logged its report. */
  async #waitForConvergence(): Promise<{
    services: ServiceView[];
    tasks: TaskView[];
    reports: ReadonlyMap<string, TaskReport>;
  }> {
    const { client } = this.#cluster;
    let services: ServiceView[] = [];
    let tasks: TaskView[] = [];
    let reports: ReadonlyMap<string, TaskReport> = new Map();
    const isConverged = async (): Promise<boolean> => {
      // List services first, so that their task counts are not newer than the task list.
      services = (await client.call('listServices', { query: { stack: this.#name } })).items;
      tasks = await this.#tasks();
      const failed = tasks.find(({ status }) => ['failed', 'rejected'].includes(status.state));
      expect(failed?.status.err, `a task of ${failed?.serviceName ?? ''}`).toBeUndefined();
      if (!services.every((service) => this.#isConverged(service, tasks))) {
        return false;
      }
      const query = { stack: [this.#name], previous: true, tail: 10_000 };
      reports = parseReports(await client.call('getLogs', { query }));
      return tasks.every(({ id }) => reports.has(id));
    };
    await waitUntil(this.#name, isConverged, { timeoutMs: 100_000, everyMs: 500 }).catch((error: unknown) => {
      const states = tasks.map(
        ({ id, serviceName, status: { state, err, message } }) =>
          `${serviceName} ${state} ${err ?? message}${reports.has(id) ? '' : ', its report is incomplete'}`,
      );
      throw new Error(`the stack ${this.#name} is not ready:\n${states.join('\n')}`, { cause: error });
    });
    return { services, tasks, reports };
  }

  #isConverged({ spec, tasks: { desired, running } }: ServiceView, tasks: readonly TaskView[]): boolean {
    const serviceTasks = tasks.filter(({ serviceName }) => serviceName === spec.name);
    return mustExit(spec, this.#stack)
      ? serviceTasks.length > 0 && serviceTasks.every(({ status }) => status.state === 'complete')
      : desired > 0 && running === desired;
  }

  /** Returns the content of a secret or config. */
  #textOf(name: string): string {
    const payload = [...this.#stack.secrets, ...this.#stack.configs].find((one) => one.name === name);
    return payload?.data === undefined ? EXTERNAL_CONTENT : Buffer.from(payload.data).toString();
  }

  async #expectResponses(services: readonly ServiceView[], tasks: readonly TaskView[]): Promise<void> {
    for (const { spec, endpoint } of services) {
      const targetPorts = new Set(tcpPorts(spec));
      const ports = (endpoint?.ports ?? []).filter(
        ({ targetPort, protocol }) => protocol === 'tcp' && targetPorts.has(targetPort),
      );
      const published = ports.flatMap(({ publishedPort }) => publishedPort ?? []);
      const onNode = ports.find(({ publishMode }) => publishMode === 'host');
      const location = onNode && {
        nodeId: tasks.find(({ serviceName }) => serviceName === spec.name)?.nodeId,
        address: onNode.hostIp,
      };
      const key = spec.name.slice(this.#name.length + 1);
      expect(published).toHaveLength(targetPorts.size);
      // Other hosts learn of a running task shortly after its own host.
      const responses = (): Promise<string[]> => this.#cluster.probe(published, location);
      await expect.poll(responses, { message: spec.name, ...MESH }).toEqual(published.map(() => key));
    }
  }

  /** Creates the external networks, secrets and configs that the file references. */
  async #createExternal(): Promise<void> {
    const { client } = this.#cluster;
    const isExternalPayload = ({ data, isKept }: PayloadSpec): boolean =>
      data === undefined && isKept === undefined;
    for (const { isExternal, spec } of this.#stack.networks) {
      if (isExternal) {
        await client.call('createNetwork', { body: { name: spec.name, driver: 'overlay' } });
      }
    }
    for (const { name } of this.#stack.secrets.filter(isExternalPayload)) {
      await client.call('createSecret', { body: { name, data: base64(EXTERNAL_CONTENT) } });
    }
    for (const { name } of this.#stack.configs.filter(isExternalPayload)) {
      await client.call('createConfig', { body: { name, data: base64(EXTERNAL_CONTENT) } });
    }
  }

  async #remove(): Promise<void> {
    const { client } = this.#cluster;
    await client.call('removeStack', { params: { stack: this.#name } });
    const query = { stack: this.#name };
    const isGone = async (): Promise<boolean> =>
      (await client.call('listServices', { query })).items.length === 0;
    await waitUntil(`${this.#name} is gone`, isGone, { timeoutMs: 60_000, everyMs: 500 });
    const labelled = { query: { label: [`${STACK_LABEL}=${this.#name}`] } };
    const remaining = await Promise.all([
      client.call('listNetworks', labelled),
      client.call('listSecrets', labelled),
      client.call('listConfigs', labelled),
    ]);
    expect(remaining.flatMap(({ items }) => items.map(({ spec }) => spec.name))).toEqual([]);
  }
}

const changesOf = ({ actions }: Plan): string[] =>
  actions
    .filter(({ op }) => op !== 'keep')
    .map(({ op, kind, name, changes }) => `${op} ${kind} ${name} ${JSON.stringify(changes)}`);
