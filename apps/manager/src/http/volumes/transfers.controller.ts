import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf, VolumeTransferView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { VolumeTransfer } from '@skep/model';
import { VolumeIndex } from '@skep/orchestrator';
import {
  cancelTransfer,
  moveNodeVolumes,
  moveVolume,
  resolveTransfer,
} from '@skep/orchestrator/features/volumes/volume-transfer';

import { assertPermission } from '../../access/authorization.ts';
import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { startedResponse, toTransferView, transferResponse } from './volume-views.ts';

/** REST endpoints that move volumes and report the progress of moves and restores. */
@Controller()
export class TransfersController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
  ) {}

  @Handles('listVolumeTransfers')
  list(): ResponseOf<'listVolumeTransfers'> {
    return this.controlPlane.view((tx) => {
      const index = new VolumeIndex(tx);
      const transfers = tx.list('volumeTransfer').sort((a, b) => b.createdAtMs - a.createdAtMs);
      return { items: transfers.map((transfer) => this.#toView(index, transfer)), rev: tx.logIndex };
    });
  }

  @Handles('getVolumeTransfer')
  get(@Input() { params }: RequestOf<'getVolumeTransfer'>): ResponseOf<'getVolumeTransfer'> {
    return this.controlPlane.view((tx) => ({
      item: this.#toView(new VolumeIndex(tx), resolveTransfer(tx, params.transfer)),
    }));
  }

  @Handles('moveVolume')
  async move(
    @Input() { body }: RequestOf<'moveVolume'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'moveVolume'>> {
    const { value, rev } = await this.writer.write(
      caller,
      {
        action: 'volume.move',
        target: { kind: 'volume', name: body.volume },
        detail: ({ item }: { readonly item: VolumeTransferView }) => `to ${item.to.node}`,
      },
      (tx) => transferResponse(tx, moveVolume(tx, body, this.ids)),
    );
    return { ...value, rev };
  }

  @Handles('moveNodeVolumes')
  async moveAll(
    @Input() { params, body }: RequestOf<'moveNodeVolumes'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'moveNodeVolumes'>> {
    if (body.drain === true) {
      this.controlPlane.view((tx) => assertPermission(tx, caller.principal, 'node.operate'));
    }
    const node = params.node === 'self' ? this.controlPlane.nodeId : params.node;
    const { value, rev } = await this.writer.write(
      caller,
      {
        action: 'volume.move',
        target: { kind: 'node', name: node },
        detail: body.drain === true ? 'all volumes, then drain' : 'all volumes',
      },
      (tx) => startedResponse(tx, moveNodeVolumes(tx, { ...body, node }, this.ids)),
    );
    return { ...value, rev };
  }

  @Handles('cancelVolumeTransfer')
  async cancel(
    @Input() { params }: RequestOf<'cancelVolumeTransfer'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'cancelVolumeTransfer'>> {
    const { value: item, rev } = await this.writer.write<VolumeTransferView>(
      caller,
      {
        action: 'volumeTransfer.cancel',
        target: ({ id, volumes }) => ({ kind: 'volumeTransfer', id, name: volumes.join(', ') }),
      },
      (tx) => this.#toView(new VolumeIndex(tx), cancelTransfer(tx, params.transfer)),
    );
    return { item, rev };
  }

  #toView(index: VolumeIndex, transfer: VolumeTransfer): VolumeTransferView {
    return toTransferView(index, transfer, this.controlPlane.transferProgress(transfer.id));
  }
}
