import { errorMessage } from '@skep/kernel';
import { isUnknownToLeader } from '@skep/orchestrator/control/upgrade';

import type { Controller, LoopLog } from '../leadership/controller.ts';
import type { ReadsState } from '../state/state-access.ts';

const INTERVAL_MS = 3_000;

export interface TakeoverPorts extends ReadsState {
  readonly nodeId: string;
  readonly log: LoopLog;
  /** Returns the Raft members, and the leader if one is known. */
  members(): { readonly leaderId: string | undefined; readonly managerIds: readonly string[] };
  /** Asks the leader to transfer the leadership to this manager. */
  requestLeadership(): Promise<unknown>;
}

/** The number of consecutive passes in which an upgrade was stalled under one leader. */
interface Stall {
  readonly leaderId: string;
  readonly passes: number;
}

interface Observation {
  readonly nodeId: string;
  readonly managerIds: readonly string[];
  /** The leader, if it is too old for the running upgrade. */
  readonly outdatedLeaderId: string | undefined;
}

/**
 * Decides whether a follower requests the leadership. A new leader needs time to record its level, so each leader gets one
 * pass of grace. The followers wait one more pass each, in the order of their IDs, so that their requests do not race.
 */
export function decideTakeover(
  previous: Stall | undefined,
  { nodeId, managerIds, outdatedLeaderId: leaderId }: Observation,
): { readonly isDue: boolean; readonly stall?: Stall } {
  if (leaderId === undefined) {
    return { isDue: false };
  }
  const passes = (previous?.leaderId === leaderId ? previous.passes : 0) + 1;
  const rank = managerIds.filter((id) => id !== leaderId && id < nodeId).length;
  return passes > 1 + rank ? { isDue: true } : { isDue: false, stall: { leaderId, passes } };
}

/** Follower controller that takes the leadership from a 0.1.0 manager, under which a running upgrade would stall. */
export class UpgradeTakeover implements Controller {
  readonly #ports: TakeoverPorts;
  #stall: Stall | undefined;

  constructor(ports: TakeoverPorts) {
    this.#ports = ports;
  }

  async reconcile(): Promise<number> {
    const ports = this.#ports;
    const { leaderId, managerIds } = ports.members();
    const isOutdated =
      leaderId !== undefined &&
      leaderId !== ports.nodeId &&
      ports.view((tx) => isUnknownToLeader(tx, leaderId));
    const { isDue, stall } = decideTakeover(this.#stall, {
      nodeId: ports.nodeId,
      managerIds,
      outdatedLeaderId: isOutdated ? leaderId : undefined,
    });
    this.#stall = stall;
    if (isDue) {
      ports.log.info({}, 'the leader is too old to continue the upgrade; requesting leadership');
      await ports.requestLeadership().catch((error: unknown) => {
        // The connection to the former leader may close before its response arrives.
        ports.log.debug({ err: errorMessage(error) }, 'the previous leader did not respond');
      });
    }
    return INTERVAL_MS;
  }
}
