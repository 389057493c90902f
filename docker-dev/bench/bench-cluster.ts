import { SwarmError, defined } from '@skep/kernel';

import type { Lab } from '../lab/lab.ts';
import { callSocket } from '../lab/local-api.ts';
import { waitUntil } from '../lab/processes.ts';

/** Poll interval per 100 tasks. It grows with the task count, because listing tasks loads the hosts. */
const POLL_MS = 20;
/** Docker needs this long to start 1,000 containers. */
const DEADLINE_MS = 600_000;

/** The fields of a Docker API task that the benchmarks read. */
export interface BenchTask {
  readonly ID: string;
  readonly NodeID?: string;
  readonly DesiredState: string;
  readonly Status: { readonly State: string };
}

interface BenchNode {
  readonly ID: string;
  readonly Description: { readonly Hostname: string };
  readonly Status: { readonly State: string };
  readonly ManagerStatus?: { readonly Leader?: boolean; readonly Reachability?: string };
}

export interface ServiceOptions {
  readonly name: string;
  readonly replicas: number;
  readonly networks?: readonly string[];
  readonly constraints?: readonly string[];
  readonly parallelism?: number;
  /** Default: `sleep`. */
  readonly command?: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
  /** Ingress ports. The published port equals the target port. */
  readonly ports?: readonly number[];
}

/** Runs benchmark operations on a lab through the Docker API of one manager. */
export class BenchCluster {
  readonly lab: Lab;
  readonly #image: string;
  readonly #socket: string;

  constructor(lab: Lab, image: string, host = 'h1') {
    this.lab = lab;
    this.#image = image;
    this.#socket = lab.host(host).paths.dockerSocket;
  }

  /** Returns a client of the same cluster that connects to another host. */
  via(host: string): BenchCluster {
    return new BenchCluster(this.lab, this.#image, host);
  }

  /** @throws SwarmError `internal` with the response body if the request fails. */
  async call<T>(method: string, path: string, body?: unknown): Promise<T> {
    const response = await callSocket(
      this.#socket,
      defined({
        method,
        path,
        body,
      }),
    );
    if (response.status >= 400) {
      throw new SwarmError('internal', `${method} ${path}: ${JSON.stringify(response.body)}`);
    }
    return response.body as T;
  }

  async createService(options: ServiceOptions): Promise<string> {
    const { ID } = await this.call<{ ID: string }>('POST', '/services/create', this.#spec(options));
    return ID;
  }

  #spec(options: ServiceOptions): object {
    const { name, replicas, networks = [], constraints = [], parallelism = 0, ports = [] } = options;
    const { command = ['sleep', '1000000'], labels = {} } = options;
    return {
      Name: name,
      Labels: labels,
      TaskTemplate: {
        ContainerSpec: { Image: this.#image, Args: command, StopGracePeriod: 1_000_000_000 },
        Networks: networks.map((Target) => ({ Target })),
        Placement: { Constraints: constraints },
      },
      Mode: { Replicated: { Replicas: replicas } },
      UpdateConfig: { Parallelism: parallelism },
      EndpointSpec: {
        Mode: 'vip',
        Ports: ports.map((port) => ({
          Protocol: 'tcp',
          TargetPort: port,
          PublishedPort: port,
          PublishMode: 'ingress',
        })),
      },
    };
  }

  /** Equivalent to `docker service update --force`. */
  async forceUpdate(id: string): Promise<void> {
    const service = await this.call<{
      Version: { Index: number };
      Spec: { TaskTemplate: { ForceUpdate?: number } };
    }>('GET', `/services/${id}`);
    const { Spec } = service;
    await this.call('POST', `/services/${id}/update?version=${String(service.Version.Index)}`, {
      ...Spec,
      TaskTemplate: { ...Spec.TaskTemplate, ForceUpdate: (Spec.TaskTemplate.ForceUpdate ?? 0) + 1 },
    });
  }

  async removeService(id: string): Promise<void> {
    await this.call('DELETE', `/services/${id}`);
  }

  /** Lists the tasks of a service whose observed and desired states are both running. */
  async running(service: string): Promise<BenchTask[]> {
    const filters = encodeURIComponent(
      JSON.stringify({ service: { [service]: true }, 'desired-state': { running: true } }),
    );
    const tasks = await this.call<BenchTask[]>('GET', `/tasks?filters=${filters}`);
    return tasks.filter(({ Status }) => Status.State === 'running');
  }

  /** Waits until `count` running tasks match `filter`. */
  async waitRunning(
    service: string,
    count: number,
    filter: (task: BenchTask) => boolean = () => true,
  ): Promise<void> {
    await waitUntil(
      `${String(count)} tasks RUNNING`,
      async () => (await this.running(service)).filter(filter).length >= count,
      { timeoutMs: DEADLINE_MS, everyMs: POLL_MS * Math.max(1, count / 100) },
    );
  }

  /** Waits until no host has a container left, running or not. */
  async waitNoContainers(): Promise<void> {
    const hosts = this.lab.hosts.filter(({ isUp }) => isUp).map(({ paths }) => this.via(paths.name));
    await waitUntil(
      'all containers removed',
      async () => {
        const lists = await Promise.all(
          hosts.map((host) => host.call<unknown[]>('GET', '/containers/json?all=1')),
        );
        return lists.every((list) => list.length === 0);
      },
      { timeoutMs: DEADLINE_MS, everyMs: POLL_MS },
    );
  }

  #nodes(): Promise<readonly BenchNode[]> {
    return this.call('GET', '/nodes');
  }

  /** Waits until every node is ready and every manager is reachable. */
  async waitReady(): Promise<void> {
    const areReady = async (): Promise<boolean> => {
      const ready = (await this.#nodes()).filter(
        ({ Status, ManagerStatus }) =>
          Status.State === 'ready' && (ManagerStatus?.Reachability ?? 'reachable') === 'reachable',
      );
      return ready.length === this.lab.hosts.length;
    };
    await waitUntil('all nodes Ready', areReady, { timeoutMs: DEADLINE_MS, everyMs: POLL_MS });
  }

  /** Waits until this host has at most `count` containers, running or not. */
  async waitContainers(count: number): Promise<void> {
    await waitUntil(
      `no more than ${String(count)} containers`,
      async () => (await this.call<unknown[]>('GET', '/containers/json?all=1')).length <= count,
      { timeoutMs: DEADLINE_MS, everyMs: POLL_MS },
    );
  }

  /** Returns the leader's hostname, or '' if there is no leader. */
  async leader(): Promise<string> {
    const nodes = await this.#nodes();
    return nodes.find((node) => node.ManagerStatus?.Leader === true)?.Description.Hostname ?? '';
  }

  /** Returns a worker that runs a task of the service. */
  async workerOf(service: string): Promise<{ readonly id: string; readonly name: string }> {
    const ids = (await this.running(service)).map(({ NodeID }) => NodeID);
    const node = (await this.#nodes()).find(
      ({ ID, ManagerStatus }) => ManagerStatus === undefined && ids.includes(ID),
    );
    if (node === undefined) {
      throw new SwarmError('internal', `no worker runs a task of service ${service}`);
    }
    return { id: node.ID, name: node.Description.Hostname };
  }

  async nodeId(hostname: string): Promise<string> {
    const nodes = await this.#nodes();
    return nodes.find((node) => node.Description.Hostname === hostname)?.ID ?? '';
  }
}
