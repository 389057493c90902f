import { setTimeout as delay } from 'node:timers/promises';

import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf, VolumeTransferView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { dryRun } from '@skep/controlplane/stacks';
import { ERROR_CODES, SwarmError } from '@skep/kernel';
import { isTransferActive, type VolumeTransfer } from '@skep/model';
import { endRecovery } from '@skep/orchestrator/features/volumes/volume';
import { recoverVolumes, restoreVolume } from '@skep/orchestrator/features/volumes/volume-restore';
import type { WriteTx } from '@skep/store';

import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { startedResponse, transferResponse } from './volume-views.ts';

/** `restoreVolume` responds after this time at the latest, before a follower gives up on the leader. */
const RESPONSE_MS = 20_000;
const POLL_MS = 100;
const FOLLOWED_MAX = 1_000;

/** REST endpoints that restore volumes from backups and recover from the loss of a node or of the cluster. */
@Controller()
export class RestoresController {
  /** The transfer behind each `restoreVolume` request whose result the client has yet to see. */
  readonly #followed = new Map<string, VolumeTransferView>();

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
  ) {}

  @Handles('startVolumeRestore')
  async start(
    @Input() { body }: Pick<RequestOf<'startVolumeRestore'>, 'body'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'startVolumeRestore'>> {
    const copies = await this.controlPlane.backups.listCopies();
    const { value, rev } = await this.writer.write(
      caller,
      {
        action: 'volume.restore',
        target: { kind: 'volume', name: body.volume },
        detail: ({ item }: { readonly item: VolumeTransferView }) =>
          `${item.volumes.join(', ')} to ${item.to.node} from ${item.backup ?? ''}`,
      },
      (tx) => transferResponse(tx, restoreVolume(tx, { ...body, copies }, this.ids), copies),
    );
    return { ...value, rev };
  }

  /** Repeating the request follows the restore until it is done. */
  @Handles('restoreVolume')
  async follow(
    @Input() request: RequestOf<'restoreVolume'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'restoreVolume'>> {
    const { volume, node, backup, toNode, toVolume } = request.body;
    const key = JSON.stringify([volume, node, backup, toNode, toVolume]);
    const item = this.#followed.get(key) ?? (await this.start(request, caller)).item;
    this.#followed.set(key, item);
    [...this.#followed.keys()].slice(0, -FOLLOWED_MAX).forEach((oldest) => this.#followed.delete(oldest));
    const transfer = await this.#waitForEnd(item.id);
    const isActive = transfer !== undefined && isTransferActive(transfer);
    if (!isActive) {
      this.#followed.delete(key);
    }
    if (!isActive && transfer?.phase !== 'completed') {
      const code = ERROR_CODES.find((known) => known === transfer?.errorCode) ?? 'failed_precondition';
      throw new SwarmError(code, transfer?.error ?? 'the restore was cancelled');
    }
    const sizeBytes = this.controlPlane.transferProgress(item.id)?.bytes ?? 0;
    return {
      isDone: !isActive,
      backup: item.backup ?? '',
      node: item.to.node,
      volume: toVolume ?? volume,
      sizeBytes,
    };
  }

  /** Returns the transfer when it has ended, or after {@link RESPONSE_MS}. */
  async #waitForEnd(id: string): Promise<VolumeTransfer | undefined> {
    for (let waitedMs = 0; ; waitedMs += POLL_MS) {
      const transfer = this.controlPlane.view((tx) => tx.get('volumeTransfer', id));
      if (transfer === undefined || !isTransferActive(transfer) || waitedMs >= RESPONSE_MS) {
        return transfer;
      }
      await delay(POLL_MS);
    }
  }

  @Handles('recoverVolumes')
  async recover(
    @Input() { body }: RequestOf<'recoverVolumes'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'recoverVolumes'>> {
    const hasSchedule = this.controlPlane.view((tx) => tx.count('backupPlan') > 0);
    const copies = hasSchedule ? await this.controlPlane.backups.listCopies() : [];
    const start = (tx: WriteTx): ReturnType<typeof startedResponse> =>
      startedResponse(tx, recoverVolumes(tx, { ...body, copies }, this.ids), copies);
    if (body.dryRun === true) {
      const value = await dryRun(this.controlPlane, caller, start);
      return { ...value, rev: this.controlPlane.appliedRev() };
    }
    const { value, rev } = await this.writer.write<ReturnType<typeof start>>(
      caller,
      {
        action: 'cluster.recover',
        target: { kind: 'cluster' },
        detail: ({ items }) =>
          items.map(({ volumes, to }) => `${volumes.join(', ')} to ${to.node}`).join('; '),
      },
      start,
    );
    return { ...value, rev };
  }

  @Handles('endRecovery')
  async end(@From() caller: Caller): Promise<ResponseOf<'endRecovery'>> {
    const change = { action: 'cluster.recover', target: { kind: 'cluster' }, detail: 'ended' };
    const { rev } = await this.writer.write(caller, change, endRecovery);
    return { rev };
  }
}
