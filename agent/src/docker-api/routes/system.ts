import { hostname } from 'node:os';

import {
  API_VERSION_MAX,
  API_VERSION_MIN,
  DockerAuthConfig,
  clusterToDocker,
  formatApiVersion,
  parseBody,
  parseRequestTimeMs,
} from '@skep/docker-api';
import { isSwarmError, unwrap } from '@skep/kernel';

import type { EngineEvent } from '../../engine/api/engine-api.ts';
import type { NodeControlInfo } from '../../supervise/membership/node-control.ts';
import { callAt } from '../call-at.ts';
import type { DockerApiContext } from '../context.ts';
import { eventToJsonLine, matchesEvent } from '../convert/event-json.ts';
import { infoToDocker } from '../convert/info-json.ts';
import type { Exchange } from '../http/exchange.ts';
import { route, type Route } from '../http/router.ts';
import { writeAll } from '../http/streams.ts';
import { clusterSummaryOf } from './cluster-summary.ts';
import { diskUsage } from './disk-usage.ts';
import { toCredentials } from './registry-credentials.ts';

export function systemRoutes(context: DockerApiContext): Route[] {
  return [
    route('GET /_ping', (exchange) => ping(context, exchange)),
    route('GET /version', (exchange) => version(context, exchange)),
    route('GET /info', (exchange) => info(context, exchange)),
    route('GET /plugins', (exchange) => exchange.sendJson(200, [])),
    route('GET /events', (exchange) => events(context, exchange)),
    route('GET /system/df', async (exchange) => {
      exchange.sendJson(200, await diskUsage(context, exchange));
    }),
    route('POST /auth', (exchange) => checkLogin(context, exchange)),
  ];
}

/** Server addresses that mean Docker Hub. */
const HUB_ADDRESSES = ['', 'index.docker.io', 'registry-1.docker.io', 'docker.io'];

async function checkLogin({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const body = parseBody(DockerAuthConfig, await exchange.requiredJson());
  const address = (body.serveraddress ?? '').replace(/^https?:\/\//, '').split('/')[0] ?? '';
  const credentials = toCredentials(body);
  await engine.images.checkLogin(credentials, ...(HUB_ADDRESSES.includes(address) ? [] : [address]));
  exchange.sendJson(200, { Status: 'Login Succeeded', IdentityToken: '' });
}

/** Value of the `Swarm` header: `inactive`, `pending`, `error`, `locked`, `active/manager` or `active/worker`. */
function swarmHeader(node: NodeControlInfo): string {
  return node.state === 'active' ? `active/${node.isManager ? 'manager' : 'worker'}` : node.state;
}

async function ping({ node }: DockerApiContext, exchange: Exchange): Promise<void> {
  exchange.setHeader('Builder-Version', '1');
  exchange.setHeader('Cache-Control', 'no-cache, no-store, must-revalidate');
  exchange.setHeader('Pragma', 'no-cache');
  exchange.setHeader('Swarm', swarmHeader(await node.info()));
  exchange.sendText(200, 'OK');
}

async function version({ engine, versions }: DockerApiContext, exchange: Exchange): Promise<void> {
  const host = await engine.info();
  const details = {
    ApiVersion: formatApiVersion(API_VERSION_MAX),
    Arch: host.architecture,
    BuildTime: versions.buildTime ?? '',
    Experimental: 'false',
    GitCommit: versions.gitCommit ?? '',
    GoVersion: '',
    KernelVersion: host.kernelVersion,
    MinAPIVersion: formatApiVersion(API_VERSION_MIN),
    Os: 'linux',
  };
  const { Experimental: _experimental, ...top } = details;
  exchange.sendJson(200, {
    Platform: { Name: 'Skep' },
    Components: [
      { Name: 'Engine', Version: versions.product, Details: details },
      ...Object.entries(host.runtimes).map(([name, runtime]) => ({
        Name: name,
        Version: runtime.version,
        Details: { Path: runtime.path },
      })),
      { Name: 'conmon', Version: host.conmonVersion, Details: {} },
    ],
    Version: versions.product,
    ...top,
  });
}

async function info(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const [host, node] = await Promise.all([context.engine.info(), context.node.info()]);
  exchange.sendJson(
    200,
    infoToDocker({
      host,
      hostname: hostname(),
      nowMs: Date.now(),
      version: context.versions.product,
      labels: context.labels,
      proxies: context.proxies,
      swarm: await swarmInfo(context, node),
      networkProblems: context.networks.stats().problems,
    }),
  );
}

async function swarmInfo(
  { swarm }: DockerApiContext,
  node: NodeControlInfo,
): Promise<Readonly<Record<string, unknown>>> {
  const base = {
    NodeID: node.nodeId,
    NodeAddr: node.nodeAddr,
    LocalNodeState: node.state,
    ControlAvailable: node.state === 'active' && node.isManager,
    Error: node.error,
    RemoteManagers:
      node.managers.length === 0
        ? null
        : node.managers.map(({ nodeId, addr }) => ({ NodeID: nodeId, Addr: addr })),
  };
  if (!base.ControlAvailable) {
    return base;
  }
  try {
    const [cluster, nodes] = await Promise.all([
      swarm.call('getCluster'),
      swarm.call('listNodes').then(({ items }) => items),
    ]);
    return {
      ...base,
      Nodes: nodes.length,
      Managers: nodes.filter((member) => member.manager !== undefined).length,
      Cluster: clusterToDocker(clusterSummaryOf(cluster)),
    };
  } catch (error) {
    // As in Docker, a manager without a quorum still reports its local state.
    return { ...base, Error: isSwarmError(error) ? error.message : 'the manager is not responding' };
  }
}

const EVENT_FILTERS = [
  'type',
  'event',
  'container',
  'image',
  'label',
  'volume',
  'network',
  'daemon',
  'scope',
  'service',
  'node',
  'secret',
  'config',
  'plugin',
];

/** A client is disconnected when this many events are waiting for it. */
const EVENTS_PENDING_MAX = 10_000;

function timeParameter(exchange: Exchange, name: string): number | undefined {
  const text = exchange.text(name);
  return text === undefined ? undefined : unwrap(parseRequestTimeMs(text));
}

async function events({ engine, remote }: DockerApiContext, exchange: Exchange): Promise<void> {
  const filters = exchange.filters(EVENT_FILTERS);
  const sinceMs = timeParameter(exchange, 'since');
  const untilMs = timeParameter(exchange, 'until');
  const isSelected = (event: EngineEvent): boolean =>
    matchesEvent(event, filters) &&
    (sinceMs === undefined || event.timeMs >= sinceMs) &&
    (untilMs === undefined || event.timeMs <= untilMs);
  const pending: EngineEvent[] =
    sinceMs === undefined && untilMs === undefined ? [] : [...engine.events.recent()];
  let wake = (): void => undefined;
  let isOverrun = false;
  const end = { isReached: false };
  const isEnded = (): boolean => exchange.signal.aborted || isOverrun;
  const unsubscribe = engine.events.subscribe((event) => {
    isOverrun ||= pending.length >= EVENTS_PENDING_MAX;
    pending.push(event);
    wake();
  });
  const endAt = (atMs: number): (() => void) =>
    callAt(atMs, () => {
      end.isReached = true;
      wake();
    });
  const cancelEnd = untilMs === undefined ? undefined : endAt(untilMs);
  const onAbort = (): void => wake();
  exchange.signal.addEventListener('abort', onAbort);
  const stream = exchange.startStream('application/json');
  try {
    while (!isEnded()) {
      for (const published of pending.splice(0)) {
        const event = remote === undefined ? published : await remote.visibleEvent(published);
        if (event !== undefined && isSelected(event) && !(await writeAll(stream, eventToJsonLine(event)))) {
          return;
        }
      }
      if (end.isReached) {
        break;
      }
      if (pending.length === 0 && !isEnded()) {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
    }
  } finally {
    unsubscribe();
    cancelEnd?.();
    exchange.signal.removeEventListener('abort', onAbort);
    stream.end();
  }
}
