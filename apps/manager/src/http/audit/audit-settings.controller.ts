import { Controller, Inject } from '@nestjs/common';
import type { AuditDestinationView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { AuditForwarderLoop } from '@skep/controlplane/audit-forwarding';
import { resolvesWithin } from '@skep/io/timers';
import { SwarmError, defined, type RandomBytes } from '@skep/kernel';
import type { AuditDestination } from '@skep/model';
import {
  removeAuditDestination,
  requireAuditDestination,
  setAuditDestination,
  setAuditRetention,
} from '@skep/orchestrator/admin/cluster/audit';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';

import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { AuditDuties } from './audit-duties.service.ts';
import { toReceiver } from './destination-input.ts';

/** Covers a running attempt and a new one, and is shorter than the time that a follower waits. */
const TEST_MS = 22_000;
const KIND = 'auditDestination';

@Controller()
export class AuditSettingsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(AuditDuties) private readonly duties: AuditDuties,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  @Handles('getAuditSettings')
  getSettings(): ResponseOf<'getAuditSettings'> {
    return { retentionDays: this.controlPlane.view(requireCluster).audit?.retentionDays ?? null };
  }

  @Handles('putAuditSettings')
  async putSettings(
    @Input() { body }: RequestOf<'putAuditSettings'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'putAuditSettings'>> {
    const change = { action: 'auditSettings.update', target: { kind: 'cluster' } };
    const { rev } = await this.writer.write(caller, change, (tx) =>
      setAuditRetention(tx, body.retentionDays ?? undefined),
    );
    return { rev, item: body };
  }

  @Handles('listAuditDestinations')
  list(): ResponseOf<'listAuditDestinations'> {
    return {
      items: this.#forwarder()
        .list()
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
    };
  }

  @Handles('putAuditDestination')
  async put(
    @Input() { params: { destination: name }, body }: RequestOf<'putAuditDestination'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'putAuditDestination'>> {
    const id = this.ids.newId();
    const change = { action: 'auditDestination.update', target: { kind: KIND, name }, detail: detailOf };
    const { value, rev } = await this.writer.write(caller, change, (tx) =>
      setAuditDestination(tx, {
        ...toReceiver(body, requireCluster(tx), this.randomBytes),
        id,
        name,
        start: defined({ logIndex: tx.logIndex + 1, seq: -1, number: this.controlPlane.auditHead()?.number }),
      }),
    );
    this.duties.forwarder.current?.onSettingsChanged();
    return { rev, item: this.#viewOf(value) };
  }

  @Handles('removeAuditDestination')
  async remove(
    @Input() { params: { destination: name } }: RequestOf<'removeAuditDestination'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeAuditDestination'>> {
    const change = { action: 'auditDestination.remove', target: { kind: KIND, name }, detail: detailOf };
    const { rev } = await this.writer.write(caller, change, (tx) => removeAuditDestination(tx, name));
    this.duties.forwarder.current?.onSettingsChanged();
    return { rev };
  }

  @Handles('testAuditDestination')
  async test(
    @Input() { params: { destination: name } }: RequestOf<'testAuditDestination'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'testAuditDestination'>> {
    const change = { action: 'auditDestination.test', target: { kind: KIND, name } };
    const { value } = await this.writer.write(caller, change, (tx) => requireAuditDestination(tx, name));
    await resolvesWithin(this.#forwarder().flush(value.id), TEST_MS);
    const item = this.#viewOf(value);
    if (item.error !== undefined || item.sentAtMs === undefined) {
      throw new SwarmError(
        'failed_precondition',
        item.error ?? `nothing was delivered to ${item.host} yet; try again`,
      );
    }
    return { item };
  }

  #forwarder(): NonNullable<AuditForwarderLoop['current']> {
    const { current } = this.duties.forwarder;
    if (current === undefined) {
      throw new SwarmError('not_leader', 'this manager is no longer the leader');
    }
    return current;
  }

  #viewOf({ name, protocol, host }: AuditDestination): AuditDestinationView {
    return (
      this.duties.forwarder.current?.list().find((each) => each.name === name) ?? { name, protocol, host }
    );
  }
}

function detailOf({ protocol, host }: AuditDestination): string {
  return `${protocol} ${host}`;
}
