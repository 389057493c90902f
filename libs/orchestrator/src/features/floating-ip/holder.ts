import type { Node } from '@skep/model';
import type { FloatingIp, MemberState } from '@skep/model/floating-ip';
import type { ReadTx } from '@skep/store';

import { serverIdOf } from './members.ts';

function membersIn(tx: ReadTx, { members }: FloatingIp, wanted: MemberState): Node[] {
  return members.flatMap(({ nodeId, state }) => (state === wanted ? (tx.get('node', nodeId) ?? []) : []));
}

/** Returns the holder to record. While none or several nodes report the address, the recorded one stays. */
export function nextVrrpHolderId(tx: ReadTx, floatingIp: FloatingIp): string | undefined {
  // The report of a node without a session may be outdated.
  const [holder, other] = membersIn(tx, floatingIp, 'holding').filter(
    ({ status }) => status.state === 'ready',
  );
  return holder !== undefined && other === undefined ? holder.id : floatingIp.holderId;
}

export interface HookDecision {
  /** The member to which the provider routes the address. */
  readonly holder: Node | undefined;
  /** Whether that member serves requests, as far as the leader knows. */
  readonly isServing: boolean;
  /** The members to move the address to, in order of preference. Empty if it stays. */
  readonly targets: readonly Node[];
}

/**
 * Decides where the address belongs, given the server to which the provider routes it. It depends on nothing else from
 * the past, so a new leader continues where the old one stopped.
 *
 * The address leaves only a node that is known not to serve. A node without a session keeps it until it is declared down,
 * so an election or a restart of swarmd moves nothing.
 */
export function decideHook(tx: ReadTx, floatingIp: FloatingIp, serverId: string | null): HookDecision {
  const isUsable = ({ spec, status }: Node): boolean =>
    spec.availability !== 'drain' && status.state !== 'down';
  const member = floatingIp.members.find(({ nodeId }) => {
    const node = tx.get('node', nodeId);
    return node !== undefined && serverIdOf(node) === serverId;
  });
  const holder = member && tx.get('node', member.nodeId);
  const isKept = holder !== undefined && isUsable(holder) && member?.state !== 'unhealthy';
  const targets = membersIn(tx, floatingIp, 'standby').filter(
    (node) => isUsable(node) && node.status.state === 'ready' && serverIdOf(node) !== undefined,
  );
  return { holder, isServing: isKept && member?.state === 'standby', targets: isKept ? [] : targets };
}
