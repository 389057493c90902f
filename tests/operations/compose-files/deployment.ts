import { expect } from 'vitest';

import type { PayloadSpec, StackSpecs } from '@skep/compose';
import type { Client, Plan, ServiceView, TaskView } from '@skep/contract';
import { waitUntil } from '@skep/lab';

import { FOLDER, VARIABLES, readStack, textOf } from '../../compose/stack-files.ts';
import { expectOrder, expectSights } from './expectations.ts';
import type { Machine } from './machine.ts';
import { sightsOf, type Sights } from './sights.ts';
import { hasToEnd, isMade, standIns, tcpPorts } from './stand-in.ts';
import type { Turns } from './turns.ts';

/** Content of the secrets and configs that a file declares as external. */
const GIVEN = 'made before the stack';
const MESH = { timeout: 30_000, interval: 500 };
const STACK_LABEL = 'com.docker.stack.namespace';

export interface PlaceOfPorts {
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
  readonly parser: Turns;
  readonly image: string;
  readonly machine: Machine;
  /** Reads a line from each port, through any node or, with a location, through a task's node. */
  readonly ask: (ports: readonly number[], place: PlaceOfPorts | undefined) => Promise<string[]>;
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
    const reader = { name: this.#name, bringsMounted: true };
    const own = readStack(text, reader);
    expect(own.errors).toEqual([]);
    this.#source = `${text}\n---\n${standIns(own.stack!, cluster.image, cluster.machine)}\n`;
    const { stack, errors, files } = readStack(this.#source, reader);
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
      .flatMap(({ type, source = '' }) => (type === 'bind' && isMade(source) ? [source] : []));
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
    await this.#makeExternal();
    try {
      await this.#check();
    } finally {
      await this.#remove();
    }
  }

  async #check(): Promise<void> {
    await this.#deploy(this.#source);
    const { services, tasks, sights } = await this.#settled();
    for (const spec of this.#stack.services) {
      const own = tasks.filter(({ serviceName }) => serviceName === spec.name);
      own.forEach(({ id }) => expectSights(spec, sights.get(id)!, (name) => this.#textOf(name)));
    }
    expectOrder(this.#stack, tasks);
    await this.#expectAnswers(services, tasks);
    expect(changesOf(await this.#deploy(this.#source)), 'the same text again').toEqual([]);
    const { client, parser } = this.#cluster;
    const { source } = await parser.take([], () =>
      client.call('exportStack', { params: { stack: this.#name } }),
    );
    expect(changesOf(await this.#deploy(source)), source).toEqual([]);
    const still = await this.#tasks();
    expect(still.map(({ id }) => id).sort()).toEqual(tasks.map(({ id }) => id).sort());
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
  async #settled(): Promise<{
    services: ServiceView[];
    tasks: TaskView[];
    sights: ReadonlyMap<string, Sights>;
  }> {
    const { client } = this.#cluster;
    let services: ServiceView[] = [];
    let tasks: TaskView[] = [];
    let sights: ReadonlyMap<string, Sights> = new Map();
    const isThere = async (): Promise<boolean> => {
      // List services first, so that their task counts are not newer than the task list.
      services = (await client.call('listServices', { query: { stack: this.#name } })).items;
      tasks = await this.#tasks();
      const lost = tasks.find(({ status }) => ['failed', 'rejected'].includes(status.state));
      expect(lost?.status.err, `a task of ${lost?.serviceName ?? ''}`).toBeUndefined();
      if (!services.every((service) => this.#isThere(service, tasks))) {
        return false;
      }
      const query = { stack: [this.#name], previous: true, tail: 10_000 };
      sights = sightsOf(await client.call('getLogs', { query }));
      return tasks.every(({ id }) => sights.has(id));
    };
    await waitUntil(this.#name, isThere, { timeoutMs: 100_000, everyMs: 500 }).catch((error: unknown) => {
      const said = tasks.map(
        ({ id, serviceName, status: { state, err, message } }) =>
          `${serviceName} ${state} ${err ?? message}${sights.has(id) ? '' : ', has not told all'}`,
      );
      throw new Error(`the stack ${this.#name} is not there:\n${said.join('\n')}`, { cause: error });
    });
    return { services, tasks, sights };
  }

  #isThere({ spec, tasks: { desired, running } }: ServiceView, tasks: readonly TaskView[]): boolean {
    const own = tasks.filter(({ serviceName }) => serviceName === spec.name);
    return hasToEnd(spec, this.#stack)
      ? own.length > 0 && own.every(({ status }) => status.state === 'complete')
      : desired > 0 && running === desired;
  }

  /** Returns the content of a secret or config. */
  #textOf(name: string): string {
    const payload = [...this.#stack.secrets, ...this.#stack.configs].find((one) => one.name === name);
    return payload?.data === undefined ? GIVEN : Buffer.from(payload.data).toString();
  }

  async #expectAnswers(services: readonly ServiceView[], tasks: readonly TaskView[]): Promise<void> {
    for (const { spec, endpoint } of services) {
      const wanted = new Set(tcpPorts(spec));
      const ports = (endpoint?.ports ?? []).filter(
        ({ targetPort, protocol }) => protocol === 'tcp' && wanted.has(targetPort),
      );
      const published = ports.flatMap(({ publishedPort }) => publishedPort ?? []);
      const onNode = ports.find(({ publishMode }) => publishMode === 'host');
      const place = onNode && {
        nodeId: tasks.find(({ serviceName }) => serviceName === spec.name)?.nodeId,
        address: onNode.hostIp,
      };
      const key = spec.name.slice(this.#name.length + 1);
      expect(published).toHaveLength(wanted.size);
      // Other hosts learn of a running task shortly after its own host.
      const answers = (): Promise<string[]> => this.#cluster.ask(published, place);
      await expect.poll(answers, { message: spec.name, ...MESH }).toEqual(published.map(() => key));
    }
  }

  /** Creates the external networks, secrets and configs that the file references. */
  async #makeExternal(): Promise<void> {
    const { client } = this.#cluster;
    const isGiven = ({ data, isKept }: PayloadSpec): boolean => data === undefined && isKept === undefined;
    for (const { isExternal, spec } of this.#stack.networks) {
      if (isExternal) {
        await client.call('createNetwork', { body: { name: spec.name, driver: 'overlay' } });
      }
    }
    for (const { name } of this.#stack.secrets.filter(isGiven)) {
      await client.call('createSecret', { body: { name, data: base64(GIVEN) } });
    }
    for (const { name } of this.#stack.configs.filter(isGiven)) {
      await client.call('createConfig', { body: { name, data: base64(GIVEN) } });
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
    const left = await Promise.all([
      client.call('listNetworks', labelled),
      client.call('listSecrets', labelled),
      client.call('listConfigs', labelled),
    ]);
    expect(left.flatMap(({ items }) => items.map(({ spec }) => spec.name))).toEqual([]);
  }
}

const changesOf = ({ actions }: Plan): string[] =>
  actions
    .filter(({ op }) => op !== 'keep')
    .map(({ op, kind, name, changes }) => `${op} ${kind} ${name} ${JSON.stringify(changes)}`);
