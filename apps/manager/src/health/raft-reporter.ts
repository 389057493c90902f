import { Inject, Injectable } from '@nestjs/common';

import type { ManagerView, RaftMemberView, RaftView } from '@skep/contract';
import {
  managerAdvice,
  type ControlPlane,
  type ControlPlaneStatus,
  type ManagerInfo,
} from '@skep/controlplane';
import { defined } from '@skep/kernel';
import { observedReachability } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { LeaderClient, type Freshness } from '../core/leader-client.ts';
import { nodeName } from '../core/lookup.ts';
import { UNFILTERED_CONTROL_PLANE } from '../core/tokens.ts';

/** Reports the state of the Raft group as this manager sees it. */
@Injectable()
export class RaftReporter {
  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(LeaderClient) private readonly leader: LeaderClient,
  ) {}

  view(): RaftView {
    const status = this.controlPlane.status();
    const members = this.controlPlane.view((tx) =>
      status.managers.map((manager) => toMember(tx, manager, status.leader?.nodeId, this.leader.freshness)),
    );
    const hasQuorum = this.leader.hasLeader();
    return {
      nodeId: status.nodeId,
      leaderId: status.leader?.nodeId ?? null,
      isLeader: status.isLeader,
      hasQuorum,
      frozenSinceMs: this.leader.frozenSinceMs,
      term: status.term,
      commitIndex: status.commitRev,
      appliedIndex: status.appliedRev,
      disk: status.disk,
      log: status.log,
      ...(status.isLeftBehind === true ? { isStalled: true } : {}),
      members,
      summary: summaryOf(members, hasQuorum),
      advice: [
        ...(hasQuorum
          ? managerAdvice(
              members.map(({ name, reachability }) => ({
                name,
                isReachable: reachability !== 'unreachable',
              })),
            )
          : recoveryAdvice(members)),
        ...diskAdvice(status.disk),
        ...(status.isLeftBehind === true ? [LEFT_BEHIND] : []),
      ],
    };
  }

  managers(): ManagerView[] {
    const { members, hasQuorum } = this.view();
    return members.map((member) =>
      defined({
        id: member.nodeId,
        name: member.name,
        url: member.apiUrl,
        reachable: hasQuorum ? member.reachability !== 'unreachable' : member.reachability === 'reachable',
        leader: member.isLeader,
      }),
    );
  }
}

const LEFT_BEHIND =
  'this manager no longer receives changes from the cluster. The node is demoted to a worker automatically when ' +
  'it reaches the other managers; if that does not happen, run "swarm leave --force" on it and join again';

/** A manager cannot be removed without a quorum, so the usual advice does not apply. */
function recoveryAdvice(members: readonly RaftMemberView[]): string[] {
  return members
    .filter(({ reachability }) => reachability === 'unreachable')
    .map(({ name }) => `${name} is unreachable from this manager. Restart it, or repair the network`);
}

function diskAdvice(disk: ControlPlaneStatus['disk']): string[] {
  switch (disk) {
    case 'ok':
      return [];
    case 'slow':
      return [
        'disk writes on this manager are slow, so it transfers leadership when possible. Move its data to a faster disk',
      ];
    case 'full':
      return [
        'the disk of this manager is full, so it stops writing and transfers leadership when possible. Free disk space on it',
      ];
  }
}

function toMember(
  tx: ReadTx,
  manager: ManagerInfo,
  leaderId: string | undefined,
  freshness: Freshness,
): RaftMemberView {
  const node = tx.get('node', manager.nodeId);
  return defined({
    raftId: manager.raftId,
    nodeId: manager.nodeId,
    name: node === undefined ? manager.nodeId : nodeName(node),
    addr: manager.addr,
    role: manager.isLearner === true ? 'learner' : 'voter',
    isLeader: manager.nodeId === leaderId,
    reachability:
      freshness.frozenSinceMs === undefined
        ? (node?.manager?.reachability ?? 'unknown')
        : observedReachability(freshness.isConnected(manager.nodeId)),
    apiUrl: manager.apiUrl,
    matchIndex: manager.matchIndex,
  });
}

function summaryOf(members: readonly RaftMemberView[], hasQuorum: boolean): string {
  const voters = members.filter(({ role }) => role === 'voter').length;
  const reachable = members.filter(({ reachability }) => reachability !== 'unreachable').length;
  const majority = Math.floor(voters / 2) + 1;
  const voterCount = `${String(voters)} ${voters === 1 ? 'voter' : 'voters'}`;
  if (!hasQuorum) {
    return `${voterCount}, no leader: changes fail until ${String(majority)} can reach each other`;
  }
  return `${voterCount}, ${String(reachable)} reachable: fault tolerance ${String(Math.max(0, reachable - majority))}`;
}
