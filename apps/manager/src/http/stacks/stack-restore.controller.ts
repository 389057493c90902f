import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf, StackRestorePlan, StackRestoreView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { dryRun } from '@skep/controlplane/stacks';
import { defined } from '@skep/kernel';
import type { ServiceSpec, StackRestore } from '@skep/model';
import { VolumeIndex, nodeTitle, transfersOf } from '@skep/orchestrator';
import { admit } from '@skep/orchestrator/admin/projects/quota';
import { restoreOf } from '@skep/orchestrator/core/commands/restore-hold';
import { applyDefinition } from '@skep/orchestrator/features/stack-restore/apply-definition';
import { newestStackBackup } from '@skep/orchestrator/features/stack-restore/choose-backup';
import { cancelStackRestore } from '@skep/orchestrator/features/stack-restore/restore-steps';
import {
  startStackRestore,
  type StartedRestore,
} from '@skep/orchestrator/features/stack-restore/start-restore';
import { objectsOfStack } from '@skep/orchestrator/features/stacks/stack';
import type { ReadTx, WriteTx } from '@skep/store';

import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { ImagePins } from '../../planning/image-pins.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { toTransferView } from '../volumes/volume-views.ts';

/** A restore brings back secrets and host access, so it requires `cluster.backup`, which only administrators have. */
@Controller()
export class StackRestoresController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(ImagePins) private readonly images: ImagePins,
  ) {}

  @Handles('restoreStack')
  async restore(
    @Input() { params: { stack }, body }: RequestOf<'restoreStack'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'restoreStack'>> {
    const { controlPlane, ids } = this;
    const copies = await controlPlane.backups.listCopies();
    const backup = body.backup ?? controlPlane.view((tx) => newestStackBackup(tx, stack, copies));
    const { state: saved, createdAtMs } = await controlPlane.backups.readState(backup, body.passphrase);
    const request = {
      ...body,
      stack,
      backup,
      saved,
      copies,
      actor: caller.actor,
      isSelected: body.backup !== undefined,
    };
    const planned = await dryRun(controlPlane, caller, (tx) => {
      const started = startStackRestore(tx, { ...request, replace: true }, ids);
      applyDefinition(tx, started.restore, ids);
      return started;
    });
    const problems = await this.images.review(
      planned.restore.definition.services.map(({ spec }) => spec),
      caller,
    );
    const imageWarnings = [...problems].map(
      ([service, { message }]) =>
        `${service}: ${message}; if the backup has the image, run "swarm backup restore-images" first`,
    );
    const planOf = (tx: ReadTx, started: StartedRestore): StackRestorePlan =>
      defined({
        ...describeRestore(tx, started),
        backupAtMs: createdAtMs,
        revision: saved.byName('stack', stack)?.revision,
        warnings: [...started.warnings, ...imageWarnings],
      });
    const start = (tx: WriteTx, replace: boolean | undefined): StartedRestore => {
      const started = startStackRestore(tx, defined({ ...request, replace }), ids);
      started.restore.definition.services.forEach(({ spec }) => this.images.provenance.attest(tx, spec));
      return started;
    };
    if (body.dryRun === true) {
      await dryRun(controlPlane, caller, (tx) => {
        start(tx, true);
        admit(tx);
      });
      return { rev: controlPlane.appliedRev(), plan: controlPlane.view((tx) => planOf(tx, planned)) };
    }
    const change = {
      action: 'stack.restore',
      target: { kind: 'stack', name: planned.restore.stack },
      detail: `${stack} from ${backup}`,
    };
    const { value, rev } = await this.writer.write(caller, change, (tx) => {
      const started = start(tx, body.replace);
      return { plan: planOf(tx, started), item: this.#toView(tx, started.restore) };
    });
    return { ...value, rev };
  }

  @Handles('getStackRestore')
  get(@Input() { params }: RequestOf<'getStackRestore'>): ResponseOf<'getStackRestore'> {
    return this.controlPlane.view((tx) => {
      const restore = restoreOf(tx, params.stack);
      return restore === undefined ? {} : { item: this.#toView(tx, restore) };
    });
  }

  @Handles('cancelStackRestore')
  async cancel(
    @Input() { params: { stack: name }, body: { abandon = false } }: RequestOf<'cancelStackRestore'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'cancelStackRestore'>> {
    const change = {
      action: 'stack.cancelRestore',
      target: { kind: 'stack', name },
      ...(abandon ? { detail: 'abandoned' } : {}),
    };
    const { value, rev } = await this.writer.write(caller, change, (tx) =>
      this.#toView(tx, cancelStackRestore(tx, name, abandon)),
    );
    return { item: value, rev };
  }

  #toView(tx: ReadTx, restore: StackRestore): StackRestoreView {
    const { id, stack, sourceStack, backup, phase, error, isPartial, createdAtMs, endedAtMs } = restore;
    const index = new VolumeIndex(tx);
    const transfers = transfersOf(tx, restore).map((each) =>
      toTransferView(index, each, this.controlPlane.transferProgress(each.id)),
    );
    return defined({
      id,
      stack,
      sourceStack,
      backup,
      phase,
      transfers,
      error,
      isPartial,
      createdAtMs,
      endedAtMs,
    });
  }
}

type ServiceRow = StackRestorePlan['services'][number];

function describeRestore(
  tx: ReadTx,
  { restore, volumes, needsReplace, omitted }: StartedRestore,
): Omit<StackRestorePlan, 'backupAtMs' | 'warnings'> {
  const { stack, backup, definition } = restore;
  const rowOf = ({ name, task }: ServiceSpec, op: ServiceRow['op']): ServiceRow => ({
    name,
    image: task.container.image,
    op,
  });
  const restored = definition.services.map(({ spec }) =>
    rowOf(spec, tx.byName('service', spec.name) === undefined ? 'create' : 'replace'),
  );
  const removed = objectsOfStack(tx, stack).services.filter(
    ({ spec }) => !restored.some(({ name }) => name === spec.name),
  );
  return {
    stack,
    backup,
    needsReplace,
    omitted,
    services: [...restored, ...removed.map(({ spec }) => rowOf(spec, 'remove'))],
    volumes: volumes.map(({ name, copy, nodeId, overwrites }) =>
      defined({
        name,
        sourceName: copy.name,
        nodeId,
        node: nodeTitle(tx, nodeId),
        sizeBytes: copy.sizeBytes,
        overwrites,
      }),
    ),
  };
}
