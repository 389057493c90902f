import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { SwarmError, present } from '@skep/kernel';

import { must } from '../lab/command.ts';
import type { Lab } from '../lab/lab.ts';
import { namespaceName } from '../lab/paths.ts';
import { waitUntil } from '../lab/processes.ts';
import { BenchCluster } from './bench-cluster.ts';

const TRAFFIC = fileURLToPath(new URL('../../agent/src/network/bench/traffic.ts', import.meta.url));
const NETWORK = 'bench';
/** Far from the VNIs that the managers allocate. */
const BARE_VNI = 16_000_000;
const BARE_PREFIX = '192.168.99';
const HOSTS = ['h1', 'h2'] as const;
/** Published by the task of the second host. */
export const ECHO_PORT = 7001;

/** A network namespace in which the traffic generator runs. `enter` is the command prefix that enters it. */
export interface TrafficEndpoint {
  readonly enter: readonly string[];
  /** Address at which the other end of the path reaches it. */
  readonly address: string;
}

/** A path between endpoints on two hosts. */
export interface NetworkPath {
  readonly near: TrafficEndpoint;
  readonly far: TrafficEndpoint;
}

export interface NetworkPaths {
  readonly overlay: NetworkPath;
  /** Plain VXLAN on the same underlay. */
  readonly bare: NetworkPath;
  /** VIP of the far task's service. */
  readonly serviceAddress: string;
  /** An endpoint outside the cluster. */
  readonly client: TrafficEndpoint;
}

/**
 * Starts one end of the traffic, pinned to a CPU that the other end does not use. Its last output line is the result.
 */
function start(endpoint: TrafficEndpoint, cpu: number, args: readonly string[]) {
  const program = [process.execPath, '--disable-warning=ExperimentalWarning', TRAFFIC, ...args];
  const [command = '', ...rest] = [...endpoint.enter, 'taskset', '-c', String(cpu), ...program];
  const child = spawn(command, rest, { stdio: ['ignore', 'pipe', 'inherit'] });
  let output = '';
  const ready = new Promise<void>((resolve) => {
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      output += text;
      resolve();
    });
    child.once('close', resolve);
  });
  const ended = new Promise<string>((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => {
      if (code === 0) {
        resolve(output.trim().split('\n').at(-1) ?? '');
      } else {
        reject(new SwarmError('internal', `traffic ${args.join(' ')} exited with code ${String(code)}`));
      }
    });
  });
  ended.catch(() => undefined);
  return { ready, ended };
}

/** Runs the client end and returns its result. */
export async function traffic<T>(endpoint: TrafficEndpoint, args: readonly string[]): Promise<T> {
  return JSON.parse(await start(endpoint, 0, args).ended) as T;
}

/** Runs `work` while the server end is running. */
export async function withServer<T>(
  endpoint: TrafficEndpoint,
  args: readonly string[],
  work: () => Promise<T>,
): Promise<{ readonly done: T; readonly served: () => Promise<string> }> {
  const server = start(endpoint, 1, args);
  await server.ready;
  const done = await work();
  return { done, served: () => server.ended };
}

/** Runs `work` while an echo server listens on {@link ECHO_PORT}. */
export async function withEchoServer<T>(endpoint: TrafficEndpoint, work: () => Promise<T>): Promise<T> {
  const port = String(ECHO_PORT);
  const server = start(endpoint, 1, ['echo', port]);
  await server.ready;
  try {
    return await work();
  } finally {
    await traffic(endpoint, ['end', port]);
    await server.ended;
  }
}

interface Inspected {
  readonly State: { readonly Pid: number };
  readonly NetworkSettings: { readonly Networks: Record<string, { readonly IPAddress: string }> };
}

async function taskEndpoint(lab: Lab, cluster: BenchCluster, host: string): Promise<TrafficEndpoint> {
  const engine = cluster.via(host);
  const [container] = await engine.call<{ readonly Id: string }[]>('GET', '/containers/json');
  const { State, NetworkSettings } = await engine.call<Inspected>(
    'GET',
    `/containers/${present(container, `a container on ${host}`).Id}/json`,
  );
  return {
    enter: lab.host(host).enter(['nsenter', `--net=/proc/${String(State.Pid)}/ns/net`]),
    address: present(NetworkSettings.Networks[NETWORK], `network ${NETWORK}`).IPAddress,
  };
}

/** Creates one service on each host. The second publishes a port. Returns the VIP of the second. */
async function createServices(
  cluster: BenchCluster,
  options: Readonly<Record<string, string>>,
): Promise<string> {
  const { Id } = await cluster.call<{ readonly Id: string }>('POST', '/networks/create', {
    Name: NETWORK,
    Driver: 'overlay',
    Options: options,
  });
  const ids: string[] = [];
  for (const host of HOSTS) {
    const id = await cluster.createService({
      name: `on-${host}`,
      replicas: 1,
      networks: [NETWORK],
      constraints: [`node.hostname==${host}`],
      ports: host === HOSTS[1] ? [ECHO_PORT] : [],
    });
    ids.push(id);
    await cluster.waitRunning(id, 1);
  }
  const { Endpoint } = await cluster.call<{
    readonly Endpoint: {
      readonly VirtualIPs: readonly { readonly NetworkID: string; readonly Addr: string }[];
    };
  }>('GET', `/services/${ids.at(-1) ?? ''}`);
  const virtual = Endpoint.VirtualIPs.find(({ NetworkID }) => NetworkID === Id);
  return present(virtual, 'the virtual address').Addr.split('/')[0] ?? '';
}

/**
 * Creates a namespace that holds only a VXLAN device with the overlay's port and MTU. The lab's teardown removes it.
 */
async function createBareEndpoint(lab: Lab, index: number): Promise<TrafficEndpoint> {
  const [local, remote] = [lab.host(HOSTS[index] ?? ''), lab.host(HOSTS[1 - index] ?? '')];
  const netns = namespaceName(lab.paths.name, `bare${String(index + 1)}`);
  const address = `${BARE_PREFIX}.${String(index + 1)}`;
  const ends = `local ${local.paths.address} remote ${remote.paths.address}`;
  await must(['ip', 'netns', 'add', netns]);
  await must(['ip', '-n', local.paths.netns, '-batch', '-'], {
    input: `link add bare0 mtu 1450 type vxlan id ${String(BARE_VNI)} ${ends} dstport 4789\nlink set bare0 netns ${netns}\n`,
  });
  await must(['ip', '-n', netns, '-batch', '-'], {
    input: `link set lo up\nlink set bare0 up\naddress add ${address}/24 dev bare0\n`,
  });
  return { enter: ['nsenter', `--net=/run/netns/${netns}`], address };
}

/** Creates an overlay network with these driver options, and a task on each host. */
export async function createOverlayPath(
  lab: Lab,
  options: Readonly<Record<string, string>> = {},
): Promise<Pick<NetworkPaths, 'overlay' | 'serviceAddress'>> {
  const cluster = new BenchCluster(lab, (await lab.status()).sampleImage);
  const serviceAddress = await createServices(cluster, options);
  const [near, far] = [
    await taskEndpoint(lab, cluster, HOSTS[0]),
    await taskEndpoint(lab, cluster, HOSTS[1]),
  ];
  return { overlay: { near, far }, serviceAddress };
}

/** Creates all paths in a two-host lab, and waits until the service is reachable. */
export async function createNetworkPaths(lab: Lab): Promise<NetworkPaths> {
  const { overlay, serviceAddress } = await createOverlayPath(lab);
  const { near, far } = overlay;
  const bare = { near: await createBareEndpoint(lab, 0), far: await createBareEndpoint(lab, 1) };
  const client = { enter: lab.client([]), address: '' };
  await withEchoServer(far, () =>
    waitUntil(
      'the service responds on its VIP and published port',
      async () => {
        const probes = [
          traffic(near, ['ask', serviceAddress, String(ECHO_PORT), '1']),
          traffic(client, ['ask', lab.host(HOSTS[0]).paths.address, String(ECHO_PORT), '1']),
        ];
        return (await Promise.allSettled(probes)).every(({ status }) => status === 'fulfilled');
      },
      { timeoutMs: 30_000, everyMs: 200 },
    ),
  );
  return { overlay, bare, serviceAddress, client };
}
