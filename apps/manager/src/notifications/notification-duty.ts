import { Inject, Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import {
  Outbox,
  REACH,
  VolumeEvents,
  clusterFacts,
  decide,
  messageOf,
  openKeys,
  sendMail,
  sendWebhook,
  situationOf,
  testMessage,
  wanted,
  type BoxState,
  type Envelope,
  type Letter,
  type Message,
  type Notice,
  type Watch,
} from '@skep/controlplane/notifications';
import { setNotified } from '@skep/orchestrator';
import type { Logger } from 'pino';

import type { ControlPlane, EventDraft } from '@skep/controlplane';
import { SwarmError, errorMessage, type Clock } from '@skep/kernel';
import type { NotificationChannel, Notified } from '@skep/model';
import { readerFor } from '@skep/reasons/languages';

import { AuditNotes } from '../audit/audit-notes.ts';
import { Ids } from '../core/ids.ts';
import type { ManagerConfig } from '../core/config.ts';
import { CLOCK, CONFIG, CONTROL_PLANE, LOGGER } from '../core/tokens.ts';

const LOOK_MS = 10_000;
/** Less than a follower waits for the leader. */
const SEND_MS = 15_000;

/** Tells the channels what happens in the cluster. The leader alone does, and keeps what it told where the next one finds it. */
@Injectable()
export class NotificationDuty implements OnApplicationBootstrap, OnApplicationShutdown {
  readonly #outbox: Outbox;
  readonly #volumeEvents = new VolumeEvents();
  #watch: Watch = new Map();
  #timer: NodeJS.Timeout | undefined;
  #isLooking = false;

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(AuditNotes) private readonly notes: Pick<AuditNotes, 'credentialsUsedAgain'>,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {
    this.#outbox = new Outbox({
      send: (name, letter) => this.#send(name, letter),
      nowMs: () => clock.nowMs(),
      onFailure: (name, error) => {
        logger.warn({ channel: name, reason: error }, 'failed to send a notification');
        const message = `Failed to send to channel ${name}: ${error}`.slice(0, 1000);
        void this.#record([
          {
            action: 'notification.failed',
            severity: 'warning',
            target: { kind: 'notification', name },
            message,
          },
        ]).catch((reason: unknown) => {
          logger.warn(
            { channel: name, reason: errorMessage(reason) },
            'failed to record a notification failure',
          );
        });
      },
    });
  }

  onApplicationBootstrap(): void {
    this.#volumeEvents.start(this.controlPlane);
    this.#timer = setInterval(() => void this.look(), LOOK_MS).unref();
  }

  onApplicationShutdown(): void {
    clearInterval(this.#timer);
    this.#volumeEvents.stop();
    this.#outbox.clear();
  }

  /** Decides what is to be told now, and sends what is due. Never fails. */
  async look(): Promise<void> {
    const { isLeader, isReady } = this.controlPlane.status();
    if (!isLeader || !isReady) {
      this.#watch = new Map();
      this.#outbox.clear();
      return;
    }
    this.#outbox.tick();
    const channels = this.#channels();
    if (channels.length === 0 || this.#isLooking) {
      return;
    }
    this.#isLooking = true;
    try {
      await this.#tell(channels);
    } catch (error) {
      this.logger.warn({ reason: errorMessage(error) }, 'failed to evaluate alerts');
    } finally {
      this.#isLooking = false;
    }
  }

  stateOf(name: string): BoxState {
    return this.#outbox.stateOf(name);
  }

  /** A channel was set anew, or is gone. */
  renew(name: string): void {
    this.#outbox.renew(
      name,
      this.#channels().some((channel) => channel.name === name),
    );
  }

  /** Sends one message now. @throws SwarmError that says what went wrong. */
  async test(name: string): Promise<NotificationChannel> {
    const channel = this.#channelOf(name);
    const envelope = this.#envelope({ id: this.ids.newId(), atMs: this.clock.nowMs() });
    try {
      await this.#deliver(channel, testMessage(name, envelope, readerFor(channel.language)));
      this.#outbox.noteResult(name);
      return channel;
    } catch (error) {
      this.#outbox.noteResult(name, error);
      throw error;
    }
  }

  async #tell(channels: readonly NotificationChannel[]): Promise<void> {
    const nowMs = this.clock.nowMs();
    const [facts, notified] = this.controlPlane.view((tx) => [
      clusterFacts(tx, this.controlPlane.usage(), this.#volumeEvents.recent(nowMs), nowMs),
      tx.cluster()?.notified,
    ]);
    const isWanted = (notice: Notice): boolean =>
      channels.some((channel) => wanted(notice, channel) !== undefined);
    const decision = decide(situationOf(facts), { notified, watch: this.#watch }, nowMs, isWanted);
    if (decision.notified !== undefined) {
      // Kept first: a message that is lost with a leader is better than one that each leader sends.
      await this.#record(this.#eventsOf(decision.notices, channels), decision.notified);
    }
    this.#watch = decision.watch;
    for (const notice of decision.notices) {
      for (const channel of channels) {
        const part = wanted(notice, channel);
        if (part !== undefined) {
          this.#outbox.put(channel.name, { id: this.ids.newId(), atMs: nowMs, notice: part });
        }
      }
    }
  }

  #eventsOf(notices: readonly Notice[], channels: readonly NotificationChannel[]): EventDraft[] {
    return notices.flatMap((notice): EventDraft[] => {
      const names = channels.flatMap((channel) =>
        wanted(notice, channel) === undefined ? [] : channel.name,
      );
      const { title } = messageOf(notice, { id: '', atMs: 0, cluster: '' }, readerFor('en'));
      return names.length === 0
        ? []
        : [
            {
              action: 'notification.sent',
              severity: 'info',
              target: { kind: 'notification' },
              message: `Sent to ${names.join(', ')}: ${title}`.slice(0, 1000),
            },
          ];
    });
  }

  async #record(events: readonly EventDraft[], notified?: Notified): Promise<void> {
    const actor = { name: 'system', from: this.config.hostname, via: 'system' } as const;
    await this.controlPlane.update({ actor, requestId: this.ids.newId(), events }, (tx) => {
      if (notified !== undefined) {
        setNotified(tx, notified);
      }
    });
  }

  #channels(): readonly NotificationChannel[] {
    return this.controlPlane.view((tx) => tx.cluster()?.notificationChannels ?? []);
  }

  /** @throws SwarmError `not_found`. */
  #channelOf(name: string): NotificationChannel {
    const channel = this.#channels().find((each) => each.name === name);
    if (channel === undefined) {
      throw new SwarmError(
        'not_found',
        `notification channel ${name} not found; list channels with "swarm notification ls"`,
      );
    }
    return channel;
  }

  #envelope({ id, atMs }: Pick<Letter, 'id' | 'atMs'>): Envelope {
    const cluster = this.controlPlane.view((tx) => tx.cluster()?.spec.name ?? '');
    return { id, atMs, cluster };
  }

  async #send(name: string, letter: Letter): Promise<void> {
    const channel = this.#channelOf(name);
    await this.#deliver(
      channel,
      messageOf(letter.notice, this.#envelope(letter), readerFor(channel.language)),
    );
  }

  async #deliver({ name, place, sealed }: NotificationChannel, message: Message): Promise<void> {
    const cluster = this.controlPlane.view((tx) => tx.cluster());
    if (cluster === undefined) {
      throw new SwarmError('failed_precondition', 'the cluster is not initialised yet');
    }
    const keys = openKeys(cluster, sealed);
    const sending = { reach: REACH, limitMs: SEND_MS };
    const use = { target: { kind: 'notificationChannel', name }, sentTo: place.host };
    const hasCredentials = place.type === 'webhook' || place.username !== undefined;
    const audit = (error?: unknown): void => {
      if (hasCredentials) {
        void this.notes.credentialsUsedAgain({ ...use, error });
      }
    };
    try {
      await (place.type === 'webhook'
        ? sendWebhook(place, keys, message, sending)
        : sendMail(place, keys, message, sending));
      audit();
    } catch (error) {
      audit(error);
      throw error;
    }
  }
}
