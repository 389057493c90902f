import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf, StackMovePlan, StackMoveView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { checkMove, dryRun } from '@skep/controlplane/stacks';
import { defined } from '@skep/kernel';
import type { StackMove } from '@skep/model';
import { VolumeIndex, transfersOf } from '@skep/orchestrator';
import { moveOf } from '@skep/orchestrator/core/commands/find-move';
import { cancelStackMove, startStackMove } from '@skep/orchestrator/features/stack-move/move-steps';
import { moveWarnings } from '@skep/orchestrator/features/stack-move/move-warnings';
import type { MovePlan } from '@skep/orchestrator/features/stack-move/plan-move';
import { completeState, type ReadTx } from '@skep/store';

import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { ImageProvenance } from '../../planning/image-provenance.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { toTransferView } from '../volumes/volume-views.ts';

/** Only administrators of the cluster reach these handlers, which read both projects of a move. */
@Controller()
export class StackMovesController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(ImageProvenance) private readonly provenance: ImageProvenance,
  ) {}

  @Handles('moveStack')
  async move(
    @Input() { params: { stack }, body }: RequestOf<'moveStack'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'moveStack'>> {
    const { controlPlane, ids, provenance } = this;
    const request = { stack, project: body.to, digest: body.digest, actor: caller.actor };
    const plan = await dryRun(controlPlane, caller, (tx) =>
      describeMove(tx, startStackMove(tx, request, ids).plan),
    );
    const confirmed = { ...request, digest: plan.digest };
    await checkMove(
      { state: controlPlane, ids, provenance },
      caller,
      (tx) => startStackMove(tx, confirmed, ids).move,
    );
    if (body.dryRun === true) {
      return { rev: controlPlane.appliedRev(), plan };
    }
    const change = { action: 'stack.move', target: { kind: 'stack', name: stack }, detail: body.to };
    const { value, rev } = await this.writer.write(caller, change, (tx) =>
      this.#toView(tx, startStackMove(tx, confirmed, ids).move),
    );
    return { rev, plan, item: value };
  }

  @Handles('getStackMove')
  get(@Input() { params }: RequestOf<'getStackMove'>): ResponseOf<'getStackMove'> {
    return this.controlPlane.view((tx) => {
      const move = moveOf(tx, params.stack);
      return move === undefined ? {} : { item: this.#toView(completeState(tx), move) };
    });
  }

  @Handles('cancelStackMove')
  async cancel(
    @Input() { params: { stack: name } }: RequestOf<'cancelStackMove'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'cancelStackMove'>> {
    const change = { action: 'stack.cancelMove', target: { kind: 'stack', name } };
    const { value, rev } = await this.writer.write(caller, change, (tx) =>
      this.#toView(tx, cancelStackMove(tx, name)),
    );
    return { item: value, rev };
  }

  #toView(tx: ReadTx, move: StackMove): StackMoveView {
    const { id, stack, target, phase, error, createdAtMs, endedAtMs } = move;
    const index = new VolumeIndex(tx);
    const transfers = transfersOf(tx, move).map((each) =>
      toTransferView(index, each, this.controlPlane.transferProgress(each.id)),
    );
    return defined({ id, stack, target, phase, transfers, error, createdAtMs, endedAtMs });
  }
}

function describeMove(tx: ReadTx, plan: MovePlan): StackMovePlan {
  const { moved, data, digest } = plan;
  return {
    stack: moved.stack,
    target: moved.target,
    digest,
    services: moved.services.map(({ original, spec }) => ({ name: original.spec.name, newName: spec.name })),
    volumes: data.map(({ source, name, method }) => ({
      name: source.name,
      newName: name,
      nodeId: source.nodeId,
      node: source.nodeName,
      isCopied: method === 'copy',
    })),
    warnings: moveWarnings(tx, plan),
  };
}
