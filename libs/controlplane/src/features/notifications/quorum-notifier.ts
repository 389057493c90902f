import { createHash } from 'node:crypto';

import { CLUSTER, silenceOf } from '@skep/health';
import { isDeepEqual } from '@skep/kernel';
import { type NotificationChannel, type QueuedMessage } from '@skep/model';
import { quorumLossReason } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { readerFor } from '../../cluster/audit/utc-reader.ts';
import type { ControlPlaneStatus } from '../../cluster/membership/manager-list.ts';
import { observeQuorumLoss } from '../../cluster/membership/quorum-loss.ts';
import {
  ControllerLoop,
  type Controller,
  type ControllerPorts,
  type Term,
} from '../../consensus/leadership/controller.ts';
import type { LeaderDuty } from '../../consensus/leadership/leadership.ts';
import type { Notice } from './decide.ts';
import { deliverQueued, type DeliveryPorts } from './deliver.ts';
import { filterNotice, renderMessage } from './message.ts';
import type { OutageState, OutageStorage } from './outage-file.ts';
import { Outbox } from './outbox.ts';
import { limitQueue } from './queue-limits.ts';

const INTERVAL_MS = 2_000;
/** How long the leader must be absent before the alert, and back before its resolution. An election is much shorter. */
const QUORUM_HOLD_MS = 30_000;

type Status = Pick<
  ControlPlaneStatus,
  'nodeId' | 'clusterId' | 'term' | 'commitRev' | 'managers' | 'isLeftBehind'
>;

export interface QuorumNotifierPorts extends ControllerPorts, DeliveryPorts {
  readonly status: () => Status;
  /** Returns undefined while there is a leader. */
  readonly frozenSinceMs: () => number | undefined;
  readonly storage: OutageStorage;
}

/** Returns a duty that must run on every manager, regardless of its role. */
export function quorumNotifier(ports: QuorumNotifierPorts): LeaderDuty {
  return new ControllerLoop(ports, (term) => new QuorumNotifier(ports, term));
}

type Phase = 'healthy' | 'sender' | 'standby';

/**
 * Sends the alert that no leader can send, and later resolves it.
 *
 * The survivors cannot agree on anything, so each applies the same rule to choose the sender. If the sender is lost
 * too, the next one sends the alert again, because it cannot know whether the first arrived.
 */
class QuorumNotifier implements Controller {
  readonly #ports: QuorumNotifierPorts;
  readonly #outbox: Outbox;
  /** The time is monotonic. */
  #current: { readonly phase: Phase; readonly sinceMs: number } | undefined;

  constructor(ports: QuorumNotifierPorts, term: Term) {
    this.#ports = ports;
    this.#outbox = new Outbox({
      send: (message) => deliverQueued(ports, message),
      stored: () => (term.signal.aborted ? [] : ports.storage.state.queue),
      clock: ports.clock,
      onFinished: () => term.wake(),
      onFailure: (channel, reason) => ports.log.warn({ channel, reason }, 'failed to send a notification'),
    });
  }

  async reconcile(): Promise<number> {
    const { storage, view } = this.#ports;
    const cluster = view((tx) => tx.cluster());
    if (cluster === undefined) {
      return INTERVAL_MS;
    }
    const channels = cluster.notificationChannels ?? [];
    const { outage, queue: added } = view((tx) => this.#advance(tx, channels));
    const kept = this.#outbox
      .unfinished()
      .filter(({ channel }) => channels.some(({ name }) => name === channel));
    const queue = limitQueue([...kept, ...added]);
    if (outage !== storage.state.outage || !isDeepEqual(queue, storage.state.queue)) {
      await storage.save({ outage, queue });
    }
    // The end of a partition also ends the reason for a backoff.
    added.forEach(({ channel }) => this.#outbox.reset(channel, true));
    this.#outbox.tick();
    return INTERVAL_MS;
  }

  /** Returns the next record of the outage, and the messages to add. */
  #advance(tx: ReadTx, channels: readonly NotificationChannel[]): OutageState {
    const { storage, clock } = this.#ports;
    const sinceMs = this.#ports.frozenSinceMs();
    if (sinceMs === undefined) {
      return this.#resolve(channels);
    }
    const status = this.#ports.status();
    const phase = isSender(status) ? 'sender' : 'standby';
    const isDue = this.#hasLasted(phase) && phase === 'sender';
    const outage = storage.state.outage ?? { sinceMs };
    if (!isDue || outage.alert !== undefined) {
      return { outage, queue: [] };
    }
    const loss = observeQuorumLoss(tx, status, sinceMs);
    const reason = quorumLossReason(loss);
    if (silenceOf({ subject: CLUSTER, reason }, tx.cluster()?.silences, clock.nowMs()) !== undefined) {
      return { outage, queue: [] };
    }
    // Neither number changes without a quorum, so survivors with the same log use the same ID.
    const id = [status.clusterId, status.term, status.commitRev].join();
    const { observer } = loss;
    const queue = this.#render(id, { state: 'problem', items: [{ name: observer, reason }] }, channels);
    return {
      outage: { ...outage, alert: { id, observer, channels: queue.map(({ channel }) => channel) } },
      queue,
    };
  }

  #resolve(channels: readonly NotificationChannel[]): OutageState {
    const { outage } = this.#ports.storage.state;
    const isStable = this.#hasLasted('healthy');
    if (outage?.alert === undefined) {
      return { queue: [] };
    }
    if (!isStable) {
      return { outage, queue: [] };
    }
    const { id, observer, channels: names } = outage.alert;
    const receivers = channels.filter(({ name }) => names.includes(name));
    return {
      queue: this.#render(id, { state: 'over', items: [{ name: observer, metric: 'quorum' }] }, receivers),
    };
  }

  /** Records the current phase, and returns whether it has lasted for the hold time. */
  #hasLasted(phase: Phase): boolean {
    const nowMs = this.#ports.clock.monotonicMs();
    if (this.#current?.phase !== phase) {
      this.#current = { phase, sinceMs: nowMs };
    }
    return nowMs - this.#current.sinceMs >= QUORUM_HOLD_MS;
  }

  #render(
    alertId: string,
    content: Pick<Notice, 'state' | 'items'>,
    channels: readonly NotificationChannel[],
  ): QueuedMessage[] {
    const notice: Notice = { ...content, kind: 'manager', severity: 'error' };
    const cluster = this.#ports.view((tx) => tx.cluster()?.spec.name ?? '');
    return channels
      .filter((channel) => filterNotice(notice, channel) !== undefined)
      .map(({ name, language }) => {
        const id = createHash('sha256')
          .update([alertId, notice.state, name].join())
          .digest('hex')
          .slice(0, 25);
        const envelope = { id, cluster, atMs: this.#ports.clock.nowMs() };
        return {
          id,
          channel: name,
          body: JSON.stringify(renderMessage(notice, envelope, readerFor(language))),
        };
      });
  }
}

/** The sender has the lowest node ID among the connected voters. */
function isSender({ nodeId: selfId, managers, isLeftBehind }: Status): boolean {
  const [first] = managers
    .filter(({ isLearner }) => isLearner !== true)
    .filter(({ nodeId, isConnected }) => nodeId === selfId || isConnected === true)
    .map(({ nodeId }) => nodeId)
    .sort();
  return first === selfId && isLeftBehind !== true;
}
