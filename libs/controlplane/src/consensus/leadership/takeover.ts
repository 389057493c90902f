import { errorMessage } from '@skep/kernel';
import type { ReadTx } from '@skep/store';

import type { ReadsState } from '../state/state-access.ts';
import type { Controller, LoopLog } from './controller.ts';

const INTERVAL_MS = 3_000;
/** A busy leader finishes the TLS handshakes of all nodes at about the same time, so it shows no progress until then. */
const NODES_PER_GRACE_PASS = 50;

export interface TakeoverPorts extends ReadsState {
  readonly nodeId: string;
  readonly log: LoopLog;
  /** Returns the Raft members, and the leader if one is known. */
  members(): { readonly leaderId: string | undefined; readonly managerIds: readonly string[] };
  /** Returns the nodes that have recently asked this manager for the leader. */
  recentContacts(): readonly string[];
  /** Asks the leader to transfer the leadership to this manager. */
  requestLeadership(): Promise<unknown>;
}

/** The number of consecutive passes in which one leader was unfit. */
interface Stall {
  readonly leaderId: string;
  readonly passes: number;
  /** The most nodes that were ready in one of these passes. */
  readonly readyMax: number;
}

interface Observation {
  readonly nodeId: string;
  readonly managerIds: readonly string[];
  /** The leader, if this manager should replace it. */
  readonly unfitLeaderId: string | undefined;
  readonly readyCount: number;
  readonly nodeCount: number;
}

/**
 * Decides whether a follower requests the leadership. A new leader needs time to accept the nodes, so each leader gets one
 * pass of grace, and more in a large cluster. The followers wait one more pass each, in the order of their IDs, so that
 * their requests do not race. The count restarts while nodes are returning, as after a power outage: another leader would
 * have to start over with them.
 */
export function decideTakeover(
  previous: Stall | undefined,
  { nodeId, managerIds, unfitLeaderId: leaderId, readyCount, nodeCount }: Observation,
): { readonly isDue: boolean; readonly stall?: Stall } {
  if (leaderId === undefined) {
    return { isDue: false };
  }
  const { passes: earlier, readyMax } =
    previous?.leaderId === leaderId && readyCount <= previous.readyMax
      ? previous
      : { passes: 0, readyMax: readyCount };
  const passes = earlier + 1;
  const rank = managerIds.filter((id) => id !== leaderId && id < nodeId).length;
  const grace = 1 + Math.floor(nodeCount / NODES_PER_GRACE_PASS);
  return passes > grace + rank ? { isDue: true } : { isDue: false, stall: { leaderId, passes, readyMax } };
}

const countReady = (tx: ReadTx): number =>
  tx.list('node').filter(({ status }) => status.state === 'ready').length;

/** Whether most nodes reach this manager, but not the leader. */
function isLeaderCutOff(tx: ReadTx, contacts: readonly string[]): boolean {
  const stranded = contacts.filter((id) => (tx.get('node', id)?.status.state ?? 'ready') !== 'ready');
  return stranded.length > countReady(tx);
}

/** Follower controller that takes the leadership from a leader that most nodes cannot reach. */
export class LeadershipTakeover implements Controller {
  readonly #ports: TakeoverPorts;
  #stall: Stall | undefined;

  constructor(ports: TakeoverPorts) {
    this.#ports = ports;
  }

  async reconcile(): Promise<number> {
    const ports = this.#ports;
    const { leaderId, managerIds } = ports.members();
    const isUnfit =
      leaderId !== undefined &&
      leaderId !== ports.nodeId &&
      ports.view((tx) => isLeaderCutOff(tx, ports.recentContacts()));
    const { isDue, stall } = decideTakeover(this.#stall, {
      nodeId: ports.nodeId,
      managerIds,
      unfitLeaderId: isUnfit ? leaderId : undefined,
      readyCount: isUnfit ? ports.view(countReady) : 0,
      nodeCount: ports.view((tx) => tx.count('node')),
    });
    this.#stall = stall;
    if (isDue) {
      ports.log.warn({}, 'most nodes reach this manager but not the leader; requesting leadership');
      await ports.requestLeadership().catch((error: unknown) => {
        // The connection to the former leader may close before its response arrives.
        ports.log.debug({ err: errorMessage(error) }, 'the previous leader did not respond');
      });
    }
    return INTERVAL_MS;
  }
}
