import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import { unquarantineStack } from '@skep/orchestrator/features/stacks/stack-quarantine';
import { startStack, stopStack, type StackBatch } from '@skep/orchestrator/features/stacks/stack-stop';
import type { WriteTx } from '@skep/store';

import { Writer } from '../../audit/writer.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';

/** Stops and starts stacks, and lifts their quarantine. The requests are idempotent, so a retry completes one that was interrupted. */
@Controller()
export class StackStopController {
  constructor(@Inject(Writer) private readonly writer: Writer) {}

  @Handles('stopStack')
  stop(
    @Input() { params: { stack: name } }: RequestOf<'stopStack'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'stopStack'>> {
    return this.#write(caller, { action: 'stack.stop', done: 'stopped', name }, (tx) =>
      stopStack(tx, name, caller.actor.name),
    );
  }

  @Handles('startStack')
  start(
    @Input() { params: { stack: name } }: RequestOf<'startStack'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'startStack'>> {
    return this.#write(caller, { action: 'stack.start', done: 'started', name }, (tx) =>
      startStack(tx, name),
    );
  }

  @Handles('unquarantineStack')
  unquarantine(
    @Input() { params: { stack: name } }: RequestOf<'unquarantineStack'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'unquarantineStack'>> {
    return this.#write(caller, { action: 'stack.unquarantine', done: 'unquarantined', name }, (tx) =>
      unquarantineStack(tx, name),
    );
  }

  async #write(
    caller: Caller,
    { action, done, name }: Readonly<Record<'action' | 'done' | 'name', string>>,
    change: (tx: WriteTx) => StackBatch,
  ): Promise<ResponseOf<'stopStack'>> {
    const changed: string[] = [];
    const target = { kind: 'stack', name };
    const by = caller.actor.name;
    const message = `stack ${name} was ${done} by ${by}`;
    const event = { action: `stack.${done}`, severity: 'info', target, message, attributes: { by } } as const;
    const events = (batch: StackBatch) => (batch.hasMore || batch.changed.length === 0 ? [] : [event]);
    const note = { action, target, events };
    for (;;) {
      const { rev, value } = await this.writer.write<StackBatch>(caller, note, change);
      changed.push(...value.changed);
      if (!value.hasMore) {
        return { rev, changed };
      }
    }
  }
}
