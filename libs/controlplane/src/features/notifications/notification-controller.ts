import type { HealthReport } from '@skep/health';
import { SwarmError, defined, errorMessage, isFromFuture } from '@skep/kernel';
import type { NotificationChannel, NotificationState, QueuedMessage } from '@skep/model';
import { setNotified } from '@skep/orchestrator/admin/cluster/notification';
import type { WriteTx } from '@skep/store';

import { readerFor } from '../../cluster/audit/utc-reader.ts';
import {
  ControllerLoop,
  type Controller,
  type ControllerPorts,
  type Term,
} from '../../consensus/leadership/controller.ts';
import type { DutySet } from '../../consensus/leadership/leadership.ts';
import type { EventDraft, ChangesState, WatchesState } from '../../consensus/state/state-access.ts';
import { evaluateConditions } from './conditions.ts';
import { decide, type Notice, type Observations } from './decide.ts';
import { deliver, deliverQueued, requireChannel, type DeliveryPorts } from './deliver.ts';
import { renderMessage, testMessage, filterNotice, type Envelope } from './message.ts';
import { Outbox, type DeliveryStatus } from './outbox.ts';
import { limitQueue } from './queue-limits.ts';
import { VolumeEvents } from './volume-events.ts';

const EVALUATION_INTERVAL_MS = 10_000;
/** Combines the removals of delivered messages into one write. */
const DEQUEUE_DELAY_MS = 200;
const EVENT_CHARS_MAX = 1000;

export interface NotificationPorts
  extends ControllerPorts, ChangesState, WatchesState, Omit<DeliveryPorts, 'view'> {
  readonly hostname: string;
  readonly newId: () => string;
  readonly health: () => HealthReport | Promise<HealthReport>;
}

export type NotificationLoop = ControllerLoop<NotificationController>;

export function notificationDuties(ports: NotificationPorts): DutySet & { readonly loop: NotificationLoop } {
  const volumeEvents = new VolumeEvents(ports);
  const loop = new ControllerLoop(ports, (term) => new NotificationController(ports, volumeEvents, term));
  return { loop, leader: [volumeEvents, loop], follower: [volumeEvents] };
}

/**
 * Evaluates the alert conditions on the leader and sends the resulting messages.
 *
 * Delivery is at least once. A message is queued in the entry that records its alert, and removed after its delivery.
 * The next leader sends what remains, with the same IDs.
 */
export class NotificationController implements Controller {
  readonly retryMs = EVALUATION_INTERVAL_MS;
  readonly #term: Term;
  readonly #ports: NotificationPorts;
  readonly #volumeEvents: VolumeEvents;
  readonly #outbox: Outbox;
  #observations: Observations = new Map();
  #observedAtMs = 0;

  constructor(ports: NotificationPorts, volumeEvents: VolumeEvents, term: Term) {
    this.#ports = ports;
    this.#term = term;
    this.#volumeEvents = volumeEvents;
    this.#outbox = new Outbox({
      send: (message) => deliverQueued(ports, message),
      stored: () => (term.signal.aborted ? [] : ports.view((tx) => tx.cluster()?.notified?.queue ?? [])),
      clock: ports.clock,
      onFinished: () => term.wake(DEQUEUE_DELAY_MS),
      onFailure: (name, error) => void this.#recordFailure(name, error),
    });
  }

  async reconcile(): Promise<number> {
    const channels = this.#channels();
    try {
      if (channels.length > 0) {
        await this.#evaluate(channels);
      }
    } finally {
      this.#outbox.tick();
    }
    return EVALUATION_INTERVAL_MS;
  }

  deliveryStatus(name: string): DeliveryStatus {
    return this.#outbox.statusOf(name);
  }

  /** Resets the backoff of a channel that was updated, or drops the status of one that was removed. */
  onChannelChanged(name: string): void {
    const exists = this.#channels().some((channel) => channel.name === name);
    this.#outbox.reset(name, exists);
    this.#term.wake();
  }

  /** Sends a test message at once, without retries. @throws SwarmError that describes the failure. */
  async sendTest(name: string): Promise<NotificationChannel> {
    const channel = this.#ports.view((tx) => requireChannel(tx, name));
    const envelope = this.#newEnvelope();
    try {
      await deliver(this.#ports, channel, testMessage(name, envelope, readerFor(channel.language)));
      this.#outbox.recordResult(name);
      return channel;
    } catch (error) {
      this.#outbox.recordResult(name, error);
      throw error;
    }
  }

  async #evaluate(channels: readonly NotificationChannel[]): Promise<void> {
    const report = await this.#ports.health();
    this.#term.signal.throwIfAborted();
    const nowMs = this.#ports.clock.nowMs();
    if (isFromFuture(this.#observedAtMs, nowMs)) {
      this.#observations = new Map();
    }
    this.#observedAtMs = nowMs;
    const [evaluation, notified] = this.#ports.view((tx) => [
      evaluateConditions(tx, report, this.#volumeEvents.recent(nowMs), nowMs),
      tx.cluster()?.notified,
    ]);
    const hasReceiver = (notice: Notice): boolean => receiversOf(notice, channels).length > 0;
    const decision = decide(evaluation, { notified, observations: this.#observations }, nowMs, hasReceiver);
    const unfinished = this.#outbox.unfinished();
    const next =
      decision.notified ?? (unfinished.length < (notified?.queue?.length ?? 0) ? notified : undefined);
    if (next !== undefined) {
      const events = decision.notices.flatMap((notice) => sentEvent(notice, channels) ?? []);
      const added = decision.notices.flatMap((notice) => this.#render(notice, channels));
      const queue = limitQueue([...unfinished, ...added]);
      await this.#record(events, (tx) => {
        if (tx.cluster()?.notified !== notified) {
          throw new SwarmError('unavailable', 'the alert records changed during the evaluation');
        }
        setNotified(tx, defined<NotificationState>({ ...next, queue: queue.length > 0 ? queue : undefined }));
      });
    }
    this.#observations = decision.observations;
  }

  #render(notice: Notice, channels: readonly NotificationChannel[]): QueuedMessage[] {
    return receiversOf(notice, channels).map(({ channel, part }) => {
      const message = renderMessage(part, this.#newEnvelope(), readerFor(channel.language));
      return { id: message.id, channel: channel.name, body: JSON.stringify(message) };
    });
  }

  async #record(
    events: readonly EventDraft[],
    write: (tx: WriteTx) => void = () => undefined,
  ): Promise<void> {
    const actor = { name: 'system', from: this.#ports.hostname, via: 'system' } as const;
    await this.#ports.update({ actor, requestId: this.#ports.newId(), events }, write);
  }

  async #recordFailure(name: string, reason: string): Promise<void> {
    const { log } = this.#ports;
    log.warn({ channel: name, reason }, 'failed to send a notification');
    const message = `Failed to send to channel ${name}: ${reason}`.slice(0, EVENT_CHARS_MAX);
    const target = { kind: 'notification', name };
    try {
      await this.#record([{ action: 'notification.failed', severity: 'warning', target, message }]);
    } catch (error) {
      log.warn({ channel: name, reason: errorMessage(error) }, 'failed to record a notification failure');
    }
  }

  #channels(): readonly NotificationChannel[] {
    return this.#ports.view((tx) => tx.cluster()?.notificationChannels ?? []);
  }

  #newEnvelope(): Envelope {
    const cluster = this.#ports.view((tx) => tx.cluster()?.spec.name ?? '');
    return { id: this.#ports.newId(), atMs: this.#ports.clock.nowMs(), cluster };
  }
}

/** Returns each channel whose filter matches a notice, with the part that matches. */
function receiversOf(
  notice: Notice,
  channels: readonly NotificationChannel[],
): { readonly channel: NotificationChannel; readonly part: Notice }[] {
  return channels.flatMap((channel) => {
    const part = filterNotice(notice, channel);
    return part === undefined ? [] : { channel, part };
  });
}

function sentEvent(notice: Notice, channels: readonly NotificationChannel[]): EventDraft | undefined {
  const names = receiversOf(notice, channels).map(({ channel }) => channel.name);
  if (names.length === 0) {
    return undefined;
  }
  const { title } = renderMessage(notice, { id: '', atMs: 0, cluster: '' }, readerFor('en'));
  const message = `Sent to ${names.join(', ')}: ${title}`.slice(0, EVENT_CHARS_MAX);
  return { action: 'notification.sent', severity: 'info', target: { kind: 'notification' }, message };
}
