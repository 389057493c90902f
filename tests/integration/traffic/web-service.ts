import { existsSync, readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';

import { testSize } from '@skep/kernel/testing';
import { SAMPLE_IMAGE, mustCall, type Host } from '@skep/lab';

import { WEB_DOMAIN } from './web-request.ts';

const NS_PER_MS = 1_000_000;
const PORTS = [
  { Protocol: 'tcp', port: 8080 },
  { Protocol: 'tcp', port: 8081 },
  { Protocol: 'udp', port: 8082 },
] as const;

export interface WebOptions {
  /** A global service when absent. */
  readonly replicas?: number;
  /** Whether each host spreads connections over all tasks instead of preferring its own. */
  readonly isEven?: boolean;
}

/** A task whose actual and desired states are both running. */
export interface WebTask {
  readonly id: string;
  readonly host: string;
}

/**
 * Creates the service `web`, whose tasks run `server.ts`. They use the machine's Node through bind mounts: an image with
 * Node would have to be compressed once and unpacked on every host.
 */
export async function createWeb(manager: Host, { replicas, isEven = false }: WebOptions = {}): Promise<void> {
  const server = stripTypeScriptTypes(readFileSync(new URL('server.ts', import.meta.url), 'utf8'));
  const libraries = ['/lib', '/lib64', '/usr/lib'].filter((path) => existsSync(path));
  const mounts = [[process.execPath, '/usr/bin/node'], ...libraries.map((path) => [path, path])];
  const ContainerSpec = {
    Image: SAMPLE_IMAGE,
    Command: ['/usr/bin/node', '--input-type=module', '--eval', server],
    Mounts: mounts.map(([Source, Target]) => ({ Type: 'bind', Source, Target, ReadOnly: true })),
    StopGracePeriod: 5_000 * NS_PER_MS,
    Healthcheck: {
      Test: ['CMD', 'wget', '-qO-', 'http://127.0.0.1:8080/'],
      StartPeriod: 60_000 * NS_PER_MS,
      StartInterval: 250 * NS_PER_MS,
      Interval: testSize({ gate: 30_000, soak: 500 }) * NS_PER_MS,
      Retries: 20,
    },
  };
  const body = {
    Name: 'web',
    Labels: {
      ...Object.fromEntries(isEven ? PORTS.map(({ port }) => [`skep.mesh.${String(port)}`, 'even']) : []),
      'skep.domain': WEB_DOMAIN,
      'skep.domain.port': '8080',
    },
    Mode: replicas === undefined ? { Global: {} } : { Replicated: { Replicas: replicas } },
    TaskTemplate: { ContainerSpec },
    UpdateConfig: { Parallelism: 2, Monitor: testSize({ gate: 200, soak: 2_000 }) * NS_PER_MS },
    EndpointSpec: {
      Ports: PORTS.map(({ Protocol, port }) => ({ Protocol, TargetPort: port, PublishedPort: port })),
    },
  };
  await mustCall(manager.paths.dockerSocket, { method: 'POST', path: '/services/create', body });
}

/** Lists the running tasks. It calls the API directly, because a docker CLI process per poll is expensive. */
export async function webTasks(manager: Host): Promise<WebTask[]> {
  const get = (path: string): Promise<unknown> =>
    mustCall(manager.paths.dockerSocket, { method: 'GET', path });
  const filters = encodeURIComponent(JSON.stringify({ service: ['web'], 'desired-state': ['running'] }));
  const tasks = (await get(`/tasks?filters=${filters}`)) as ListedTask[];
  const nodes = (await get('/nodes')) as ListedNode[];
  return tasks
    .filter(({ Status }) => Status.State === 'running')
    .map(({ ID, NodeID }) => ({
      id: ID,
      host: nodes.find((node) => node.ID === NodeID)?.Description?.Hostname ?? '',
    }));
}

interface ListedTask {
  readonly ID: string;
  readonly NodeID?: string;
  readonly Status: { readonly State: string };
}

interface ListedNode {
  readonly ID: string;
  readonly Description?: { readonly Hostname: string };
}
