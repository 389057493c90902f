import { LINEARIZABLE, type NodeView } from '@skep/contract';
import { pollUntil } from '@skep/io/timers';
import { SwarmError, errorMessage } from '@skep/kernel';

import type { Connection } from '../connection/connection.ts';
import { ignoreNotFound } from '../connection/errors.ts';
import { retryWhileNoLeader } from '../connection/retry.ts';
import { waitForTasksToStop } from '../wait/task-stop.ts';
import { isMember, parseHostFacts, type HostFacts } from './host-facts.ts';
import { LEAVE, INSPECT, UNINSTALL } from './host-scripts.ts';
import { removalBlocker } from './quorum.ts';
import { renderSshAddress, type SshAddress } from './ssh-address.ts';
import type { RemoteHost } from './ssh.ts';

const DEMOTE_TIMEOUT_MS = 60_000;
const POLL_MS = 250;

/** A host to remove, identified by its node, its SSH address, or both. */
export interface RemoveTarget {
  readonly node?: string;
  readonly address?: SshAddress;
}

export interface RemovePlan {
  readonly connection: Connection;
  readonly connect: (address: SshAddress) => Promise<RemoteHost>;
  /** Also deletes all data: volumes, images, the node's identity and the configuration. */
  readonly isPurge: boolean;
  /** Does not wait for the tasks to be rescheduled. */
  readonly isForced: boolean;
  /** The user confirms that nothing runs on the host. */
  readonly isPoweredOff?: boolean;
  readonly report: (line: string) => void;
  /** Runs before the node is changed, and throws to abort. */
  readonly confirm?: (nodeId: string) => Promise<void>;
}

/**
 * Removes a node from the cluster and uninstalls Skep from its host, resuming an earlier attempt.
 * @throws SwarmError `unavailable` with the manual steps if the host is unreachable.
 */
export async function removeHost(target: RemoveTarget, plan: RemovePlan): Promise<void> {
  const named = target.node === undefined ? undefined : await findNode(plan, target.node);
  const address = target.address ?? (named === undefined ? undefined : { host: named.status.addr });
  if (address === undefined) {
    throw new SwarmError(
      'not_found',
      `node "${target.node ?? ''}" not found; to uninstall Skep from its host anyway, add the address as ssh://user@host`,
    );
  }
  let host: RemoteHost;
  try {
    host = await plan.connect(address);
  } catch (error) {
    if (named !== undefined) {
      await drainAndDemote(named, plan);
      await removeNode(named, plan);
    }
    throw new SwarmError('unavailable', manualSteps(address, { error, named, isPurge: plan.isPurge }));
  }
  try {
    await removeConnected(host, { target, named, address }, plan);
  } finally {
    host.close();
  }
}

interface ResolvedTarget {
  readonly target: RemoveTarget;
  readonly named: NodeView | undefined;
  readonly address: SshAddress;
}

async function removeConnected(host: RemoteHost, resolved: ResolvedTarget, plan: RemovePlan): Promise<void> {
  const facts = parseHostFacts(await host.run(INSPECT, { variables: { managers: '' } }));
  const node = await identifyNode(facts, resolved, plan);
  if (node !== undefined) {
    await drainAndDemote(node, plan);
  }
  if (isMember(facts)) {
    plan.report('leaving the cluster');
    // Not fatal: a removed node leaves automatically if it ever reconnects.
    await host.run(LEAVE).catch((error: unknown) => {
      plan.report(`Warning: failed to leave the cluster: ${errorMessage(error)}`);
    });
  }
  if (node !== undefined) {
    await removeNode(node, plan);
  }
  plan.report(
    plan.isPurge
      ? 'uninstalling Skep and deleting its data'
      : 'uninstalling Skep; its data remains in /var/lib/skep',
  );
  await host.run(UNINSTALL, { variables: { purge: plan.isPurge ? '--purge' : '' } });
}

async function findNode({ connection }: RemovePlan, name: string): Promise<NodeView | undefined> {
  return connection.client.call('getNode', { params: { node: name } }).catch(ignoreNotFound);
}

/**
 * Returns the node that runs on a host.
 * @throws SwarmError `failed_precondition`, before any change, if it is not the named node.
 */
async function identifyNode(
  facts: HostFacts,
  { target, named, address }: ResolvedTarget,
  plan: RemovePlan,
): Promise<NodeView | undefined> {
  const id = isMember(facts) ? facts.info?.nodeId : undefined;
  if (id === undefined || id === named?.id) {
    return named;
  }
  const running = await findNode(plan, id);
  if (running !== undefined && target.node === undefined) {
    return running;
  }
  const url = renderSshAddress(address);
  throw new SwarmError(
    'failed_precondition',
    running === undefined
      ? `${url} is node ${id} of another cluster; nothing was changed`
      : `${url} is node ${running.description?.hostname ?? id}, not ${target.node ?? ''}; nothing was changed`,
  );
}

/** Drains the node, and demotes it if it is a manager that quorum does not need. */
async function drainAndDemote(
  node: NodeView,
  { connection, isForced, report, confirm }: RemovePlan,
): Promise<void> {
  const { client } = connection;
  const params = { node: node.id };
  const [self, { members }] = await Promise.all([
    client.call('getNode', { params: { node: 'self' } }),
    client.call('getRaft', {}),
  ]);
  const blocker = removalBlocker(members, node.id);
  if (blocker !== undefined) {
    throw new SwarmError('failed_precondition', `cannot remove this manager: ${blocker}`);
  }
  if (self.id === node.id) {
    throw new SwarmError(
      'failed_precondition',
      'cannot remove the manager that this command is connected to; connect to another manager with --host or --context',
    );
  }
  await confirm?.(node.id);
  await client.call('patchNode', { params, body: { availability: 'drain' } });
  if (!isForced && node.status.state !== 'down') {
    report('draining the node');
    const what = node.description?.hostname ?? node.id;
    const tasks = async () =>
      (await client.call('listTasks', { query: { node: [node.id] }, headers: LINEARIZABLE })).items;
    await waitForTasksToStop(connection, { subject: what, tasks }, {});
  }
  if (node.manager !== undefined || node.spec.role === 'manager') {
    report('demoting the manager');
    await client.call('demoteNode', { params });
    await waitForDemotion(node.id, connection);
  }
}

async function waitForDemotion(nodeId: string, { client }: Connection): Promise<void> {
  const node = () => retryWhileNoLeader(() => client.call('getNode', { params: { node: nodeId } }));
  const isDemoted = async (): Promise<boolean> => (await node()).manager === undefined;
  if (!(await pollUntil(isDemoted, { timeoutMs: DEMOTE_TIMEOUT_MS, intervalMs: POLL_MS }))) {
    throw new SwarmError(
      'deadline_exceeded',
      'timed out waiting for the manager to be demoted; run "swarm doctor" for details',
    );
  }
}

async function removeNode(node: NodeView, { connection, isPoweredOff }: RemovePlan): Promise<void> {
  const query = { force: true, ...(isPoweredOff === true && { poweredOff: true }) };
  const request = { params: { node: node.id }, query };
  await retryWhileNoLeader(() => connection.client.call('removeNode', request)).catch(ignoreNotFound);
}

interface ConnectFailure {
  readonly error: unknown;
  readonly named: NodeView | undefined;
  readonly isPurge: boolean;
}

/** Returns the manual steps for a host that is unreachable over SSH. */
export function manualSteps(address: SshAddress, { error, named, isPurge }: ConnectFailure): string {
  const done =
    named === undefined
      ? ''
      : `${named.description?.hostname ?? named.id} was removed from the cluster, but `;
  return [
    `${done}${renderSshAddress(address)} is not reachable over SSH: ${errorMessage(error)}`,
    'To finish, run these commands on that host as root:',
    '    swarm leave --force',
    `    apt-get ${isPurge ? 'purge' : 'remove'} skep`,
    `    (installed from a tarball: sh /usr/lib/skep/install.sh --uninstall${isPurge ? ' --purge' : ''})`,
  ].join('\n');
}
