import {
  DockerSwarmInit,
  DockerSwarmJoin,
  DockerSwarmSpec,
  DockerSwarmUnlock,
  SWARM_MESSAGES,
  caChangeOf,
  clusterToDocker,
  logDriverPatch,
  mergeSwarmSpec,
  parseBody,
  updateSwarmSpec,
  type CaChange,
} from '@skep/docker-api';
import { pollUntil } from '@skep/io/timers';
import { SwarmError, defined, isDeepEqual, replacingPatch } from '@skep/kernel';
import { describeLogDriverProblem, logDriverProblem } from '@skep/model';

import type { SwarmInitOptions, SwarmJoinOptions } from '../../supervise/membership/node-control.ts';
import type { DockerApiContext } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';
import { route, type Route } from '../http/router.ts';
import { clusterSummaryOf } from './cluster-summary.ts';
import { onManager } from './swarm-access.ts';
import { versionParameter } from './version-parameter.ts';

const INIT_ROTATION_TIMEOUT_MS = 60_000;

/** Routes for this node's membership and the swarm's settings. */
export function swarmRoutes(context: DockerApiContext): Route[] {
  return [
    route('GET /swarm', (exchange) => inspect(context, exchange)),
    route('POST /swarm/init', (exchange) => init(context, exchange)),
    route('POST /swarm/join', (exchange) => join(context, exchange)),
    route('POST /swarm/leave', async (exchange) => {
      if ((await context.node.info()).state === 'inactive') {
        throw new SwarmError('not_manager', SWARM_MESSAGES.notInSwarm);
      }
      await context.node.leave({ force: exchange.flag('force') });
      exchange.sendEmpty(200);
    }),
    route('POST /swarm/update', (exchange) => update(context, exchange)),
    route('GET /swarm/unlockkey', async (exchange) => {
      const { unlockKey } = await onManager(context, { kind: 'swarm' }, (swarm) =>
        swarm.call('getUnlockKey'),
      );
      exchange.sendJson(200, { UnlockKey: unlockKey ?? '' });
    }),
    route('POST /swarm/unlock', async (exchange) => {
      const body = parseBody(DockerSwarmUnlock, await exchange.requiredJson());
      const { state } = await context.node.info();
      if (state === 'inactive') {
        throw new SwarmError('not_manager', SWARM_MESSAGES.notInSwarm);
      }
      if (state !== 'locked') {
        throw new SwarmError('already_exists', 'swarm is not locked');
      }
      await context.node.unlock(body.UnlockKey ?? '');
      exchange.sendEmpty(200);
    }),
  ];
}

async function inspect(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const [cluster, tokens] = await onManager(context, { kind: 'swarm' }, (swarm) =>
    Promise.all([swarm.call('getCluster'), swarm.call('getJoinTokens')]),
  );
  exchange.sendJson(200, {
    ...clusterToDocker(clusterSummaryOf(cluster)),
    JoinTokens: { Worker: tokens.worker, Manager: tokens.manager },
  });
}

type NodeOptions = Partial<
  Pick<SwarmInitOptions, 'listenAddr' | 'advertiseAddr' | 'dataPathAddr' | 'availability'>
>;

/** The docker CLI sends this address when `--listen-addr` is not specified. */
const CLI_LISTEN_ADDR = '0.0.0.0:2377';

function nodeOptionsOf(body: DockerSwarmJoin): NodeOptions {
  return {
    ...(body.ListenAddr && body.ListenAddr !== CLI_LISTEN_ADDR ? { listenAddr: body.ListenAddr } : {}),
    ...(body.AdvertiseAddr ? { advertiseAddr: body.AdvertiseAddr } : {}),
    ...(body.DataPathAddr ? { dataPathAddr: body.DataPathAddr } : {}),
    ...(body.Availability ? { availability: body.Availability } : {}),
  };
}

async function assertNotInSwarm({ node }: DockerApiContext): Promise<void> {
  if ((await node.info()).state !== 'inactive') {
    throw new SwarmError('not_manager', SWARM_MESSAGES.alreadyInSwarm);
  }
}

async function init(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const body = parseBody(DockerSwarmInit, await exchange.requiredJson());
  assertLogDriver(body.Spec);
  const isForced = body.ForceNewCluster === true;
  const caChange = caChangeOf(body.Spec?.CAConfig);
  if (!isForced) {
    await assertNotInSwarm(context);
  } else if (caChange !== undefined || body.Spec?.CAConfig?.ForceRotate) {
    throw new SwarmError(
      'invalid_argument',
      'Spec.CAConfig: the root CA cannot be changed with ForceNewCluster; run "docker swarm ca --rotate" afterwards',
    );
  }
  const spec: DockerSwarmSpec = {
    ...body.Spec,
    ...(body.AutoLockManagers === true ? { EncryptionConfig: { AutoLockManagers: true } } : {}),
  };
  const nodeId = await context.node.init({
    ...nodeOptionsOf(body),
    ...(body.DataPathPort ? { dataPathPort: body.DataPathPort } : {}),
    ...(isForced ? { forceNewCluster: true } : {}),
    ...(body.DefaultAddrPool === undefined ? {} : { addressPools: body.DefaultAddrPool }),
    ...(body.SubnetSize ? { subnetPrefixLength: body.SubnetSize } : {}),
  });
  try {
    await applySpec(context, spec);
    if (caChange !== undefined) {
      await replaceFirstRoot(context, caChange);
    }
  } catch (error) {
    if (!isForced) {
      await context.node.leave({ force: true });
    }
    throw error;
  }
  exchange.sendJson(200, nodeId);
}

/** A new cluster starts with a generated root. Waits for the rotation, because it changes the join tokens. */
async function replaceFirstRoot(context: DockerApiContext, body: CaChange): Promise<void> {
  await onManager(context, { kind: 'swarm' }, async (swarm) => {
    let { rotation } = await swarm.call('rotateCa', { body });
    const isComplete = async (): Promise<boolean> => {
      rotation &&= (await swarm.call('getCaStatus')).rotation;
      return rotation === undefined;
    };
    if (!(await pollUntil(isComplete, { timeoutMs: INIT_ROTATION_TIMEOUT_MS, intervalMs: 100 }))) {
      const reason = rotation?.nodes[0]?.error ?? 'see the log of swarmd';
      throw new SwarmError('deadline_exceeded', `timed out switching to the root CA: ${reason}`);
    }
  });
}

/** Rejects an invalid default log driver before the request has changed anything. */
function assertLogDriver(spec: DockerSwarmSpec | undefined): void {
  const { Name, Options: options } = spec?.TaskDefaults?.LogDriver ?? {};
  const problem = logDriverProblem({ name: Name || 'json-file', options });
  if (problem !== undefined) {
    throw new SwarmError('invalid_argument', `TaskDefaults.LogDriver: ${describeLogDriverProblem(problem)}`);
  }
}

/** Applies the settings of an init request if they change anything. */
async function applySpec(context: DockerApiContext, spec: DockerSwarmSpec): Promise<void> {
  if (Object.keys(spec).length === 0) {
    return;
  }
  await onManager(context, { kind: 'swarm' }, async (swarm) => {
    const cluster = await swarm.call('getCluster');
    const desired = mergeSwarmSpec(cluster.spec, spec);
    const others = defined({
      caForceRotate: spec.CAConfig?.ForceRotate,
      ...logDriverPatch(cluster.logDriver, spec),
    });
    if (!isDeepEqual(desired, cluster.spec) || Object.keys(others).length > 0) {
      const body = { ...replacingPatch(cluster.spec, desired), ...others };
      await swarm.call('patchCluster', { query: { version: cluster.version }, body });
    }
  });
}

async function join(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const body = parseBody(DockerSwarmJoin, await exchange.requiredJson());
  await assertNotInSwarm(context);
  const remoteAddrs = (body.RemoteAddrs ?? []).filter((addr) => addr !== '');
  if (remoteAddrs.length === 0) {
    throw new SwarmError('invalid_argument', 'at least 1 RemoteAddr is required to join');
  }
  if (!body.JoinToken) {
    throw new SwarmError('invalid_argument', 'a join token is required: set JoinToken');
  }
  const options: SwarmJoinOptions = { ...nodeOptionsOf(body), remoteAddrs, joinToken: body.JoinToken };
  await context.node.join(options);
  exchange.sendEmpty(200);
}

async function update(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const body = parseBody(DockerSwarmSpec, await exchange.requiredJson());
  const version = versionParameter(exchange, 'swarm');
  await onManager(context, { kind: 'swarm' }, async (swarm) => {
    const cluster = await swarm.call('getCluster');
    if (cluster.version !== version) {
      throw new SwarmError('version_conflict', SWARM_MESSAGES.outOfSequence);
    }
    const desired = updateSwarmSpec(cluster.spec, body);
    assertLogDriver(body);
    const logs = logDriverPatch(cluster.logDriver, body);
    const caChange = caChangeOf(body.CAConfig, cluster);
    if (caChange !== undefined) {
      await swarm.call('rotateCa', { body: caChange });
    }
    const counter = defined({ caForceRotate: caChange && body.CAConfig?.ForceRotate });
    for (const role of ['worker', 'manager'] as const) {
      if (exchange.flag(role === 'worker' ? 'rotateWorkerToken' : 'rotateManagerToken')) {
        await swarm.call('rotateJoinToken', { body: { role } });
      }
    }
    if (exchange.flag('rotateManagerUnlockKey')) {
      await swarm.call('rotateUnlockKey');
    }
    if (!isDeepEqual(desired, cluster.spec) || Object.keys({ ...logs, ...counter }).length > 0) {
      // Rotations increment the cluster's version. The client's version was checked above.
      await swarm.call('patchCluster', {
        body: { ...replacingPatch(cluster.spec, desired), ...logs, ...counter },
      });
    }
  });
  exchange.sendEmpty(200);
}
