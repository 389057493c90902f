import { Controller, Inject } from '@nestjs/common';
import type { NotificationChannelView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { NotificationLoop } from '@skep/controlplane/notifications';
import { SwarmError, defined, type Clock, type RandomBytes } from '@skep/kernel';
import type { NotificationChannel } from '@skep/model';
import {
  removeNotificationChannel,
  setNotificationChannel,
} from '@skep/orchestrator/admin/cluster/notification';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';

import { AuditLog } from '../../audit/audit-log.ts';
import { Writer } from '../../audit/writer.ts';
import { CLOCK, CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { toStoredChannel } from './channel-input.ts';
import { toChannelSettings } from './channel-view.ts';
import { NOTIFICATION_LOOP } from './notifications.provider.ts';

@Controller()
export class NotificationsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(NOTIFICATION_LOOP) private readonly loop: NotificationLoop,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  @Handles('listNotificationChannels')
  list(): ResponseOf<'listNotificationChannels'> {
    const channels = this.controlPlane.view((tx) => tx.cluster()?.notificationChannels ?? []);
    return { items: channels.map((channel) => this.#toView(channel)) };
  }

  @Handles('putNotificationChannel')
  async put(
    @Input() { params, body }: RequestOf<'putNotificationChannel'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'putNotificationChannel'>> {
    const { value, rev } = await this.writer.write(
      caller,
      { action: 'notificationChannel.set', target: targetOf, detail: detailOf },
      (tx) => {
        const { randomBytes } = this;
        const context = { name: params.channel, setAtMs: this.clock.nowMs(), randomBytes };
        return setNotificationChannel(tx, toStoredChannel(requireCluster(tx), body, context));
      },
    );
    this.loop.current?.onChannelChanged(value.name);
    return { rev, item: this.#toView(value) };
  }

  @Handles('removeNotificationChannel')
  async remove(
    @Input() { params }: RequestOf<'removeNotificationChannel'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeNotificationChannel'>> {
    const { rev } = await this.writer.write(
      caller,
      { action: 'notificationChannel.remove', target: targetOf, detail: detailOf },
      (tx) => removeNotificationChannel(tx, params.channel),
    );
    this.loop.current?.onChannelChanged(params.channel);
    return { rev };
  }

  @Handles('testNotificationChannel')
  async test(
    @Input() { params: { channel } }: RequestOf<'testNotificationChannel'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'testNotificationChannel'>> {
    const controller = this.loop.current;
    if (controller === undefined) {
      throw new SwarmError('not_leader', 'this manager is no longer the leader');
    }
    const tested = await controller.sendTest(channel);
    const target = { kind: 'notificationChannel', name: channel };
    await this.auditLog.record(caller, { action: 'notificationChannel.test', target, outcome: 'ok' });
    return { item: this.#toView(tested) };
  }

  #toView(channel: NotificationChannel): NotificationChannelView {
    const status = this.loop.current?.deliveryStatus(channel.name) ?? { waiting: 0 };
    return defined({ ...toChannelSettings(channel), ...status });
  }
}

function targetOf({ name }: NotificationChannel): { kind: string; name: string } {
  return { kind: 'notificationChannel', name };
}

function detailOf({ place }: NotificationChannel): string {
  return place.type === 'webhook'
    ? `${place.form} webhook at ${place.host}`
    : `mail to ${place.to.join(', ')} through ${place.host}`;
}
