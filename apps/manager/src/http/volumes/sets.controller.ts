import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf, VolumeTransferView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { VolumeIndex } from '@skep/orchestrator';
import { promoteVolume } from '@skep/orchestrator/features/volumes/volume-promote';
import { formatStateTime, type Reader } from '@skep/reasons';

import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { Localized } from '../../core/localized.decorator.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { toSetView } from './set-views.ts';
import { transferResponse } from './volume-views.ts';

/** REST endpoints that report the standbys of replicated volumes, and promote them. */
@Controller()
export class SetsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
  ) {}

  @Handles('listVolumeSets')
  async list(
    @Input() { query }: RequestOf<'listVolumeSets'>,
    @Localized() reader: Reader,
  ): Promise<ResponseOf<'listVolumeSets'>> {
    const reports = await this.controlPlane.setReports();
    const progressOf = (id: string) => this.controlPlane.transferProgress(id);
    return this.controlPlane.view((tx) => {
      const context = { index: new VolumeIndex(tx), reports, reader, progressOf };
      const items = tx
        .list('volumeSet')
        .filter(({ volumes }) => query.volume?.some((name) => volumes.includes(name)) ?? true)
        .sort((a, b) => a.volumes.join().localeCompare(b.volumes.join(), 'en'))
        .map((set) => toSetView(context, set));
      return { items, rev: tx.logIndex };
    });
  }

  @Handles('promoteVolume')
  async promote(
    @Input() { body }: RequestOf<'promoteVolume'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'promoteVolume'>> {
    const reports = await this.controlPlane.setReports();
    const { value, rev } = await this.writer.write(
      caller,
      { action: 'volume.promote', target: { kind: 'volume', name: body.volume }, detail: detailOf },
      (tx) => transferResponse(tx, promoteVolume(tx, { ...body, reports }, this.ids)),
    );
    return { ...value, rev };
  }
}

function detailOf({ item: { to, set } }: { readonly item: VolumeTransferView }): string {
  return set?.stateAtMs === undefined
    ? `to ${to.node}`
    : `to ${to.node}, accepting the loss of writes after ${formatStateTime(set.stateAtMs)}`;
}
