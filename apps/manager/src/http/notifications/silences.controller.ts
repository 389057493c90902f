import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { Clock } from '@skep/kernel';
import { activeSilences, formatSilenceMatcher, type Silence } from '@skep/model';
import { createSilence, removeSilence } from '@skep/orchestrator/admin/cluster/silence';

import { Writer } from '../../audit/writer.ts';
import { Ids } from '../../core/ids.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';

@Controller()
export class SilencesController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  @Handles('listSilences')
  list(): ResponseOf<'listSilences'> {
    const silences = this.controlPlane.view((tx) => tx.cluster()?.silences);
    return { items: activeSilences(silences, this.clock.nowMs()) };
  }

  @Handles('createSilence')
  async create(
    @Input() { body }: RequestOf<'createSilence'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'createSilence'>> {
    const { all: _all, ...match } = body.match;
    const createdAtMs = this.clock.nowMs();
    const silence = {
      id: this.ids.newId(),
      match,
      reason: body.reason.trim(),
      createdBy: caller.principal.name,
      createdAtMs,
      expiresAtMs: createdAtMs + body.durationMs,
    };
    const change = { action: 'silence.create', target: targetOf, detail: detailOf };
    const { value, rev } = await this.writer.write(caller, change, (tx) => createSilence(tx, silence));
    return { rev, item: value };
  }

  @Handles('removeSilence')
  async remove(
    @Input() { params }: RequestOf<'removeSilence'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeSilence'>> {
    const change = { action: 'silence.remove', target: targetOf, detail: detailOf };
    const { rev } = await this.writer.write(caller, change, (tx) => removeSilence(tx, params.silence));
    return { rev };
  }
}

function targetOf({ id }: Silence): { kind: string; id: string } {
  return { kind: 'silence', id };
}

function detailOf({ match, expiresAtMs, reason }: Silence): string {
  return `${formatSilenceMatcher(match)} until ${new Date(expiresAtMs).toISOString()}: ${reason}`;
}
