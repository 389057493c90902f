import type { Node } from '@skep/model';
import {
  FLOATING_IP_MEMBERS_MAX,
  SERVER_ID_LABEL,
  type FloatingIp,
  type FloatingIpHookStatus,
  type MemberState,
} from '@skep/model/floating-ip';
import { decideHook, exclusionOf, proxyNodesOf, routeOwnersOf } from '@skep/orchestrator';
import { conditionReasons, formatNodeNames, nodeName, type Reason } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import type { Finding } from '../finding.ts';

/** The conditions that explain why a member is unhealthy. */
const CAUSES = /^node\.(proxy|keepalived|floatingIp)/;

export interface FloatingIpNode {
  readonly node: Node;
  readonly state: MemberState | 'pending' | 'drained' | 'unreachable' | 'excluded';
  readonly reason?: Reason | undefined;
}

type Problem = Pick<Finding, 'severity' | 'reason'>;

export interface FloatingIpState {
  /** All proxy nodes. */
  readonly nodes: readonly FloatingIpNode[];
  readonly problems: readonly Problem[];
}

/** Returns where the floating IP is, and what is wrong with it. `hookStatus` is what the leader knows from the provider. */
export function floatingIpStateOf(
  tx: ReadTx,
  floatingIp: FloatingIp,
  hookStatus: FloatingIpHookStatus = {},
): FloatingIpState {
  const { address, hook } = floatingIp;
  const isIdle = routeOwnersOf(tx).length === 0;
  const decision = hook && decideHook(tx, floatingIp, hookStatus.serverId ?? null);
  const nodes = proxyNodesOf(tx).map((node) => {
    const own = nodeStateOf(node, floatingIp, isIdle);
    return decision?.isServing === true && decision.holder?.id === node.id && own.state === 'standby'
      ? { ...own, state: 'holding' as const }
      : own;
  });
  const problem = (severity: Problem['severity'], code: string, params = {}): Problem => ({
    severity,
    reason: { code: `floatingIp.${code}`, params: { address, ...params } },
  });
  const inState = (wanted: FloatingIpNode['state']): Node[] =>
    nodes.filter(({ state }) => state === wanted).map(({ node }) => node);

  const placement = (): Problem | undefined => {
    const holders = inState('holding');
    if (holders.length > 1) {
      return problem('error', 'duplicate', { nodes: formatNodeNames(holders) });
    }
    if (holders.length === 1) {
      const hasStandby = inState('standby').length > 0;
      return hasStandby ? undefined : problem(tx.list('node').length > 1 ? 'warning' : 'info', 'noStandby');
    }
    if (hook !== undefined && hookStatus.serverId === undefined) {
      return problem('unknown', 'unverified');
    }
    const lastHolder = decision === undefined ? silentHolderOf(tx, floatingIp) : decision.holder;
    return lastHolder !== undefined && lastHolder.status.state !== 'ready' && decision?.isServing !== false
      ? problem('warning', 'disconnected', { node: nodeName(lastHolder) })
      : problem('error', 'unheld');
  };

  if (tx.cluster()?.recovery !== undefined) {
    return { nodes, problems: [problem('warning', 'paused')] };
  }
  const { error } = hookStatus;
  const problems = [
    isIdle ? problem('info', 'idle') : placement(),
    error === undefined ? undefined : problem('error', 'hookFailed', { error }),
  ];
  return { nodes, problems: problems.filter((each) => each !== undefined) };
}

/** Returns the last VRRP holder, if it may still have the address: it is not down, or a standby has not taken over. */
function silentHolderOf(tx: ReadTx, floatingIp: FloatingIp): Node | undefined {
  const members = floatingIp.members.map(({ nodeId, state }) => ({ node: tx.get('node', nodeId), state }));
  const last = members.find(({ node, state }) => node?.id === floatingIp.holderId && state === 'holding');
  const hasStandby = members.some(({ node, state }) => state === 'standby' && node?.status.state === 'ready');
  return hasStandby || last?.node?.status.state !== 'down' ? last?.node : undefined;
}

function nodeStateOf(node: Node, floatingIp: FloatingIp, isIdle: boolean): FloatingIpNode {
  const member = floatingIp.members.find(({ nodeId }) => nodeId === node.id);
  const params = { node: nodeName(node), address: floatingIp.address };
  if (member === undefined) {
    const isFull = floatingIp.members.length >= FLOATING_IP_MEMBERS_MAX;
    const cause = exclusionOf(node, floatingIp) ?? (isFull ? 'tooMany' : undefined);
    const limits = { label: SERVER_ID_LABEL, max: String(FLOATING_IP_MEMBERS_MAX) };
    return cause === undefined
      ? { node, state: 'pending' }
      : {
          node,
          state: 'excluded',
          reason: { code: `floatingIp.${cause}`, params: { ...params, ...limits } },
        };
  }
  if (node.status.state !== 'ready') {
    return { node, state: 'unreachable' };
  }
  if (isIdle || member.state === undefined) {
    return { node, state: 'pending' };
  }
  if (node.spec.availability === 'drain' && member.state !== 'holding') {
    return { node, state: 'drained' };
  }
  const condition = conditionReasons(node).find(({ code }) => CAUSES.test(code));
  const fallback = member.state === 'unhealthy' ? { code: 'floatingIp.unhealthy', params } : undefined;
  return { node, state: member.state, reason: condition ?? fallback };
}
