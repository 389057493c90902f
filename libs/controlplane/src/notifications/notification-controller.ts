import { SwarmError, errorMessage } from '@skep/kernel';
import type { AutoscaleStatus, NotificationChannel, NotificationState } from '@skep/model';
import { requireCluster } from '@skep/orchestrator/control/cluster';
import { setNotified } from '@skep/orchestrator/control/notification';

import type { ControlPlane } from '../api/control-plane-api.ts';
import type { CredentialUse } from '../credentials/credential-audit.ts';
import { ControllerLoop, type Controller, type ControllerPorts } from '../leadership/controller.ts';
import type { DutySet } from '../leadership/leadership.ts';
import type { EventDraft } from '../state/state-access.ts';
import { decryptCredentials, type ChannelCredentials } from './channel-credentials.ts';
import { clusterFacts } from './cluster-facts.ts';
import { evaluateConditions } from './conditions.ts';
import { decide, type Notice, type Observations } from './decide.ts';
import { renderMessage, testMessage, filterNotice, type Envelope, type Message } from './message.ts';
import { Outbox, type DeliveryStatus, type QueuedNotice } from './outbox.ts';
import { readerFor } from './utc-reader.ts';
import { VolumeEvents } from './volume-events.ts';

const EVALUATION_INTERVAL_MS = 10_000;
/** How long a former leader still sends queued messages. Its successor does not send them. */
const DRAIN_MS = 10_000;
const EVENT_CHARS_MAX = 1000;

export interface NotificationPorts
  extends ControllerPorts, Pick<ControlPlane, 'view' | 'update' | 'watch' | 'usage'> {
  readonly hostname: string;
  readonly newId: () => string;
  readonly autoscalers: () => readonly AutoscaleStatus[];
  /** Makes one delivery attempt. Rejects with an error whose message is shown to users. */
  readonly send: (
    destination: NotificationChannel['place'],
    credentials: ChannelCredentials,
    message: Message,
  ) => Promise<void>;
  readonly auditCredentialUse: (use: CredentialUse) => void;
}

export type NotificationLoop = ControllerLoop<NotificationController>;

export function notificationDuties(ports: NotificationPorts): DutySet & { readonly loop: NotificationLoop } {
  const volumeEvents = new VolumeEvents(ports);
  const loop = new ControllerLoop(ports, () => new NotificationController(ports, volumeEvents));
  return { loop, leader: [volumeEvents, loop], follower: [volumeEvents] };
}

/**
 * Evaluates the alert conditions on the leader and sends the resulting messages.
 *
 * Each message is recorded through Raft before it is sent, so the next leader does not repeat it. The delivery queues
 * are in memory: a message is lost if the term ends, or the write is in doubt, between the record and the delivery.
 */
export class NotificationController implements Controller {
  readonly #ports: NotificationPorts;
  readonly #volumeEvents: VolumeEvents;
  readonly #outbox: Outbox;
  #observations: Observations = new Map();

  constructor(ports: NotificationPorts, volumeEvents: VolumeEvents) {
    this.#ports = ports;
    this.#volumeEvents = volumeEvents;
    this.#outbox = new Outbox({
      send: (name, entry) => this.#sendQueued(name, entry),
      nowMs: () => ports.clock.nowMs(),
      onFailure: (name, error) => void this.#recordFailure(name, error),
    });
  }

  async reconcile(): Promise<number> {
    this.#outbox.tick();
    const channels = this.#channels();
    if (channels.length > 0) {
      await this.#evaluate(channels).catch((error: unknown) => {
        this.#ports.log.warn({ reason: errorMessage(error) }, 'failed to evaluate alerts');
      });
    }
    return EVALUATION_INTERVAL_MS;
  }

  stop(): void {
    this.#ports.timers.after(DRAIN_MS, () => this.#outbox.clear());
  }

  deliveryStatus(name: string): DeliveryStatus {
    return this.#outbox.statusOf(name);
  }

  /** Resets the backoff of a channel that was updated, or drops the queue of one that was removed. */
  onChannelChanged(name: string): void {
    const exists = this.#channels().some((channel) => channel.name === name);
    this.#outbox.reset(name, exists);
  }

  /** Sends a test message at once, without retries. @throws SwarmError that describes the failure. */
  async sendTest(name: string): Promise<NotificationChannel> {
    const channel = this.#requireChannel(name);
    const envelope = this.#envelope({ id: this.#ports.newId(), atMs: this.#ports.clock.nowMs() });
    try {
      await this.#deliver(channel, testMessage(name, envelope, readerFor(channel.language)));
      this.#outbox.recordResult(name);
      return channel;
    } catch (error) {
      this.#outbox.recordResult(name, error);
      throw error;
    }
  }

  async #evaluate(channels: readonly NotificationChannel[]): Promise<void> {
    const nowMs = this.#ports.clock.nowMs();
    const [facts, notified] = this.#ports.view((tx) => [
      clusterFacts(tx, this.#ports.usage(), this.#volumeEvents.recent(nowMs), nowMs),
      tx.cluster()?.notified,
    ]);
    const hasReceiver = (notice: Notice): boolean => receiversOf(notice, channels).length > 0;
    const decision = decide(
      evaluateConditions({ ...facts, autoscalers: this.#ports.autoscalers() }),
      { notified, observations: this.#observations },
      nowMs,
      hasReceiver,
    );
    if (decision.notified !== undefined) {
      const events = decision.notices.flatMap((notice) => sentEvent(notice, channels) ?? []);
      await this.#record(events, decision.notified);
    }
    this.#observations = decision.observations;
    for (const { name, notice } of decision.notices.flatMap((each) => receiversOf(each, channels))) {
      this.#outbox.enqueue(name, { id: this.#ports.newId(), atMs: nowMs, notice });
    }
  }

  async #record(events: readonly EventDraft[], notified?: NotificationState): Promise<void> {
    const actor = { name: 'system', from: this.#ports.hostname, via: 'system' } as const;
    await this.#ports.update({ actor, requestId: this.#ports.newId(), events }, (tx) => {
      if (notified !== undefined) {
        setNotified(tx, notified);
      }
    });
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

  /** @throws SwarmError `not_found`. */
  #requireChannel(name: string): NotificationChannel {
    const channel = this.#channels().find((each) => each.name === name);
    if (channel === undefined) {
      throw new SwarmError(
        'not_found',
        `notification channel ${name} not found; list channels with "swarm notification ls"`,
      );
    }
    return channel;
  }

  #envelope({ id, atMs }: Pick<QueuedNotice, 'id' | 'atMs'>): Envelope {
    return { id, atMs, cluster: this.#ports.view((tx) => tx.cluster()?.spec.name ?? '') };
  }

  async #sendQueued(name: string, entry: QueuedNotice): Promise<void> {
    const channel = this.#requireChannel(name);
    const message = renderMessage(entry.notice, this.#envelope(entry), readerFor(channel.language));
    await this.#deliver(channel, message);
  }

  async #deliver({ name, place, sealed }: NotificationChannel, message: Message): Promise<void> {
    const credentials = decryptCredentials(this.#ports.view(requireCluster), sealed);
    const audit = (error?: unknown): void => {
      if (place.type === 'webhook' || place.username !== undefined) {
        const target = { kind: 'notificationChannel', name };
        this.#ports.auditCredentialUse({ target, sentTo: place.host, error });
      }
    };
    try {
      await this.#ports.send(place, credentials, message);
      audit();
    } catch (error) {
      audit(error);
      throw error;
    }
  }
}

/** Returns each channel whose filter matches a notice, with the part that matches. */
function receiversOf(
  notice: Notice,
  channels: readonly NotificationChannel[],
): { readonly name: string; readonly notice: Notice }[] {
  return channels.flatMap((channel) => {
    const part = filterNotice(notice, channel);
    return part === undefined ? [] : { name: channel.name, notice: part };
  });
}

function sentEvent(notice: Notice, channels: readonly NotificationChannel[]): EventDraft | undefined {
  const names = receiversOf(notice, channels).map(({ name }) => name);
  if (names.length === 0) {
    return undefined;
  }
  const { title } = renderMessage(notice, { id: '', atMs: 0, cluster: '' }, readerFor('en'));
  const message = `Sent to ${names.join(', ')}: ${title}`.slice(0, EVENT_CHARS_MAX);
  return { action: 'notification.sent', severity: 'info', target: { kind: 'notification' }, message };
}
