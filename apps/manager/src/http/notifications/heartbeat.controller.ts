import { Controller, Inject } from '@nestjs/common';
import type { HeartbeatView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { encryptCredentials } from '@skep/controlplane/notifications';
import { SwarmError, defined, formatDurationMs, type RandomBytes } from '@skep/kernel';
import type { Cluster, Heartbeat } from '@skep/model';
import { removeHeartbeat, requireHeartbeat, setHeartbeat } from '@skep/orchestrator/admin/cluster/heartbeat';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';

import { AuditLog } from '../../audit/audit-log.ts';
import { Writer } from '../../audit/writer.ts';
import { CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { assertAllowedHost, invalidField } from './channel-input.ts';
import { OutageAlerts } from './outage-alerts.service.ts';

const DEFAULT_INTERVAL_MS = 60_000;
const TARGET = { kind: 'heartbeat' };

@Controller()
export class HeartbeatController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(OutageAlerts) private readonly alerts: OutageAlerts,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  @Handles('getHeartbeat')
  get(): ResponseOf<'getHeartbeat'> {
    const { heartbeat } = this.controlPlane.view(requireCluster);
    return { item: heartbeat === undefined ? null : this.#toView(heartbeat) };
  }

  @Handles('putHeartbeat')
  async put(
    @Input() { body }: RequestOf<'putHeartbeat'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'putHeartbeat'>> {
    const { value, rev } = await this.writer.write(
      caller,
      { action: 'heartbeat.update', target: TARGET, detail: detailOf },
      (tx) => setHeartbeat(tx, this.#toStored(requireCluster(tx), body)),
    );
    this.alerts.heartbeat.current?.onSettingsChanged();
    return { rev, item: this.#toView(value) };
  }

  @Handles('removeHeartbeat')
  async remove(@From() caller: Caller): Promise<ResponseOf<'removeHeartbeat'>> {
    const change = { action: 'heartbeat.remove', target: TARGET, detail: detailOf };
    const { rev } = await this.writer.write(caller, change, removeHeartbeat);
    return { rev };
  }

  @Handles('testHeartbeat')
  async test(@From() caller: Caller): Promise<ResponseOf<'testHeartbeat'>> {
    const controller = this.alerts.heartbeat.current;
    if (controller === undefined) {
      throw new SwarmError('not_leader', 'this manager is no longer the leader');
    }
    const heartbeat = this.controlPlane.view(requireHeartbeat);
    await controller.send(heartbeat);
    await this.auditLog.record(caller, { action: 'heartbeat.test', target: TARGET, outcome: 'ok' });
    return { item: this.#toView(heartbeat) };
  }

  #toStored(cluster: Cluster, body: RequestOf<'putHeartbeat'>['body']): Heartbeat {
    const previous = cluster.heartbeat;
    const { url, caPem, intervalMs = previous?.intervalMs ?? DEFAULT_INTERVAL_MS } = body;
    if (url !== undefined) {
      const { host } = new URL(url);
      assertAllowedHost('url', host);
      return defined({
        host,
        caPem,
        intervalMs,
        encryptedUrl: encryptCredentials(cluster, { url }, this.randomBytes),
      });
    }
    // Another CA would allow its owner to intercept the stored URL.
    if (previous === undefined || caPem !== undefined) {
      throw invalidField('url', 'is required for a new heartbeat or CA certificate');
    }
    return { ...previous, intervalMs };
  }

  #toView({ host, caPem, intervalMs }: Heartbeat): HeartbeatView {
    return defined({ host, caPem, intervalMs, ...this.alerts.heartbeat.current?.status });
  }
}

function detailOf({ host, intervalMs }: Heartbeat): string {
  return `${host} every ${formatDurationMs(intervalMs)}`;
}
