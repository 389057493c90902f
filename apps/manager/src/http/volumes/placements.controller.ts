import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { coded } from '@skep/controlplane/audit';
import { defined } from '@skep/kernel';
import type { Volume } from '@skep/model';
import { VolumeIndex, isFailoverEnabled } from '@skep/orchestrator';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import {
  copiesOnNode,
  copyToForget,
  forgetVolume,
  useVolume,
} from '@skep/orchestrator/features/volumes/volume';
import type { ReadTx } from '@skep/store';

import { HostsService } from '../../agents/hosts.service.ts';
import { Writer } from '../../audit/writer.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { toPlacementView } from './volume-views.ts';

/** REST endpoints for the locations of volume copies and the services bound to them. */
@Controller()
export class PlacementsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(HostsService) private readonly hosts: HostsService,
  ) {}

  @Handles('listVolumePlacements')
  list(@Input() { query }: RequestOf<'listVolumePlacements'>): ResponseOf<'listVolumePlacements'> {
    const node = query.node?.map((ref) => (ref === 'self' ? this.controlPlane.nodeId : ref));
    return this.controlPlane.view((tx) => {
      const index = new VolumeIndex(tx);
      const copies = select(tx, { ...query, node }).sort(
        (a, b) => a.name.localeCompare(b.name, 'en') || a.nodeName.localeCompare(b.nodeName, 'en'),
      );
      return defined({
        items: copies.map((copy) => toPlacementView(index, copy)),
        rev: tx.logIndex,
        isFailoverEnabled: isFailoverEnabled(tx),
        recoverySinceMs: tx.cluster()?.recovery?.sinceMs,
      });
    });
  }

  @Handles('useVolume')
  async use(
    @Input() { body }: RequestOf<'useVolume'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'useVolume'>> {
    const { value, rev } = await this.writer.write<Volume>(
      caller,
      {
        action: 'volume.use',
        target: { kind: 'volume', name: body.volume },
        detail: ({ nodeName, observed }) =>
          observed === undefined ? `on ${nodeName}, without a known copy` : coded('onNode', nodeName),
      },
      (tx) => useVolume(tx, body),
    );
    return {
      rev,
      item: this.controlPlane.view((tx) => toPlacementView(new VolumeIndex(tx), value)),
    };
  }

  @Handles('forgetVolume')
  async forget(
    @Input() { query }: RequestOf<'forgetVolume'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'forgetVolume'>> {
    const { copy, isTracked } = this.controlPlane.view((tx) => copyToForget(tx, query));
    if (isTracked) {
      // Otherwise the next report of the node would bring the record back.
      await this.hosts.send(copy.nodeId, { ask: 'forgetDirectory', path: copy.name });
    }
    const { rev } = await this.writer.write<Volume>(
      caller,
      {
        action: 'volume.forget',
        target: { kind: 'volume', name: query.volume },
        detail: ({ nodeName }) => coded('onNode', nodeName),
      },
      (tx) => (tx.get('volume', copy.id) === undefined ? copy : forgetVolume(tx, query)),
    );
    return { rev };
  }
}

function select(tx: ReadTx, { volume, node, service }: RequestOf<'listVolumePlacements'>['query']): Volume[] {
  const names = service?.map((ref) => resolveService(tx, ref).spec.name);
  const copies = tx
    .list('volume')
    .filter((copy) => copy.nodeId !== '' && (volume?.includes(copy.name) ?? true))
    .filter(({ users = [] }) => names === undefined || users.some((user) => names.includes(user.service)));
  return node === undefined ? copies : [...new Set(node.flatMap((ref) => copiesOnNode(copies, tx, ref)))];
}
