import { setTimeout as delay } from 'node:timers/promises';

import type { NodeView } from '@skep/contract';
import { SwarmError, defined, isSwarmError, errorMessage, tryParseJson } from '@skep/kernel';

import type { Connection } from '../connection/connection.ts';
import { toHostStatus } from '../connection/host-info.ts';
import { retryWhileNoLeader } from '../connection/retry.ts';
import { parseHostFacts, type HostFacts } from './host-facts.ts';
import { INSTALL, JOIN, INSPECT, START } from './host-scripts.ts';
import { readPackage, type PackageSource } from './package-source.ts';
import { runPreflight, isClusterNode, needsPackage } from './preflight.ts';
import { lastLine, type RemoteHost } from './ssh.ts';

/** For each step of adding a host: its description, and the state of the host if it fails. */
const STEPS = {
  connect: ['connecting', 'the host was not changed'],
  inspect: ['checking the host', 'the host was not changed'],
  install: ['installing Skep', 'Skep is not installed, but some of its dependencies may be'],
  start: ['starting swarmd', 'Skep is installed, but the host has not joined'],
  join: ['joining', 'Skep is installed and running, but the host has not joined'],
  wait: ['waiting for the node', 'the host has joined'],
} as const;

export type AddStep = keyof typeof STEPS;

/** Wraps an error with the failed step and the state of the host. */
export function stepError(step: AddStep, error: unknown): SwarmError {
  const [description, hostState] = STEPS[step];
  const code = isSwarmError(error) ? error.code : 'internal';
  return new SwarmError(
    code,
    `${description} failed: ${errorMessage(error)}\n(${hostState}; run the same command again to resume)`,
    { cause: error },
  );
}

/** Timeout for a joined node to become ready. */
const READY_TIMEOUT_MS = 120_000;
const POLL_MS = 500;

/** The settings shared by all hosts of one `node add`. */
export interface AddPlan {
  readonly connection: Connection;
  readonly managers: readonly string[];
  readonly nodeIds: ReadonlySet<string>;
  readonly token: string;
  readonly role: 'worker' | 'manager';
  readonly labels: Readonly<Record<string, string>>;
  readonly availability: NodeView['spec']['availability'] | undefined;
  readonly advertiseAddr: string | undefined;
  readonly start: string | undefined;
  readonly source: PackageSource | undefined;
  /** Serializes work across hosts, because each manager that joins changes the quorum. */
  readonly serialize: <T>(work: () => Promise<T>) => Promise<T>;
  readonly report: (host: RemoteHost, line: string) => void;
}

/**
 * Installs Skep on a host and joins it to the cluster, resuming an earlier attempt. Returns the ready node.
 * @throws SwarmError that names the failed step and the state of the host.
 */
export async function addHost(host: RemoteHost, plan: AddPlan): Promise<NodeView> {
  let step: AddStep = 'inspect';
  try {
    const facts = await inspectHost(host, plan);
    if (needsPackage(facts, { ...plan, source: plan.source?.metadata })) {
      step = 'install';
      await install(host, plan);
    }
    step = 'start';
    await host.run(START, { variables: { start: plan.start ?? '' } });
    const joinCluster = async (): Promise<NodeView> => {
      step = 'join';
      const nodeId = isClusterNode(facts, plan) ? (facts.info?.nodeId ?? '') : await join(host, plan, facts);
      step = 'wait';
      await applyNodeSpec(nodeId, plan);
      return waitForReady(nodeId, plan);
    };
    const node = await (plan.role === 'manager' ? plan.serialize(joinCluster) : joinCluster());
    plan.report(host, `ready as node ${node.description?.hostname ?? node.id}`);
    return node;
  } catch (error) {
    throw stepError(step, error);
  }
}

async function inspectHost(host: RemoteHost, plan: AddPlan): Promise<HostFacts> {
  const sentMs = Date.now();
  const text = await host.run(INSPECT, { variables: { managers: plan.managers.join(' ') } });
  const facts = parseHostFacts(text);
  // The host read its clock at some point during the request, so any time in that interval counts as no skew.
  const nowS = Math.min(Math.max(facts.clockS, sentMs / 1000), Date.now() / 1000);
  const problems = runPreflight(facts, { ...plan, source: plan.source?.metadata }, nowS);
  if (problems.length > 0) {
    throw new SwarmError(
      'failed_precondition',
      `the host does not meet the requirements:\n${problems.map((line) => `  - ${line}`).join('\n')}`,
    );
  }
  const platform = `${facts.system}, ${facts.machine}, Linux ${facts.kernel}`;
  plan.report(host, isClusterNode(facts, plan) ? `${platform}; already a node of this cluster` : platform);
  const unreachable = plan.managers.filter((manager) => !facts.reachableManagers.includes(manager));
  if (unreachable.length > 0) {
    plan.report(
      host,
      `Warning: the host cannot reach the managers at ${unreachable.join(', ')}; open these ports in the firewall`,
    );
  }
  return facts;
}

async function install(host: RemoteHost, { source, report }: AddPlan): Promise<void> {
  if (source === undefined) {
    throw new SwarmError('failed_precondition', 'no package to install; specify one with --package');
  }
  const { metadata, file } = source;
  const packageFile = await file();
  const megabytes = Math.ceil(packageFile.size / 1e6);
  report(host, `copying Skep ${metadata.version ?? ''} (${String(megabytes)} MB)`.replace('  ', ' '));
  const data = readPackage(packageFile, (percent) => report(host, `copied ${String(percent)} %`));
  data.once('end', () => report(host, 'installing'));
  await host.run(INSTALL, { variables: { name: metadata.name, size: String(packageFile.size) }, data });
}

async function join(host: RemoteHost, plan: AddPlan, facts: HostFacts): Promise<string> {
  plan.report(host, `joining as ${plan.role}`);
  const request = defined({
    remoteAddrs: facts.reachableManagers,
    token: plan.token,
    advertiseAddr: plan.advertiseAddr,
    availability: plan.availability,
  });
  const output = await host.run(JOIN, { variables: { request: JSON.stringify(request) } });
  const { nodeId } = toHostStatus(tryParseJson(lastLine(output)));
  if (nodeId === undefined) {
    throw new SwarmError('internal', 'swarmd joined the cluster but did not return a node ID');
  }
  return nodeId;
}

/**
 * Applies the requested labels, availability and role. A join sets no labels, and an earlier attempt may have used
 * another role.
 */
async function applyNodeSpec(nodeId: string, plan: AddPlan): Promise<void> {
  const { client } = plan.connection;
  // The managers can briefly lack a leader when one of them joins.
  const node = await waitForNode(nodeId, plan, () => true);
  const params = { node: nodeId };
  if (plan.role === 'manager' && node.spec.role === 'worker') {
    await retryWhileNoLeader(() => client.call('promoteNode', { params }));
  }
  const isAvailabilityChanged =
    plan.availability !== undefined && plan.availability !== node.spec.availability;
  if (isAvailabilityChanged || Object.keys(plan.labels).length > 0) {
    const body = defined({ availability: plan.availability, labels: { ...plan.labels } });
    await retryWhileNoLeader(() => client.call('patchNode', { params, body }));
  }
}

function waitForReady(nodeId: string, plan: AddPlan): Promise<NodeView> {
  return waitForNode(
    nodeId,
    plan,
    ({ status, manager }) =>
      status.state === 'ready' && (plan.role === 'worker' || manager?.reachability === 'reachable'),
  );
}

async function waitForNode(
  nodeId: string,
  { connection }: AddPlan,
  isDone: (node: NodeView) => boolean,
): Promise<NodeView> {
  const deadlineMs = performance.now() + READY_TIMEOUT_MS;
  for (;;) {
    let state: string;
    try {
      const node = await connection.client.call('getNode', { params: { node: nodeId } });
      if (isDone(node)) {
        return node;
      }
      state = node.status.state === 'ready' ? 'not reachable as a manager' : node.status.state;
      state += node.status.message === undefined ? '' : ` (${node.status.message})`;
    } catch (error) {
      if (!isSwarmError(error) || !['not_found', 'unavailable'].includes(error.code)) {
        throw error;
      }
      state = error.message;
    }
    if (performance.now() > deadlineMs) {
      throw new SwarmError(
        'deadline_exceeded',
        `timed out: node ${nodeId} is ${state}; run "swarm doctor" for details`,
      );
    }
    await delay(POLL_MS);
  }
}
