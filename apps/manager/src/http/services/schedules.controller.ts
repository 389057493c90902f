import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { Service } from '@skep/model';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import {
  cancelRun,
  describeSchedule,
  resumeSchedule,
  runNow,
  suspendSchedule,
} from '@skep/orchestrator/features/schedules/schedule';
import type { WriteTx } from '@skep/store';

import { specTarget } from '../../audit/targets.ts';
import { Writer } from '../../audit/writer.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';

/** Operates scheduled jobs. Their settings are labels, which change with the service. */
@Controller()
export class SchedulesController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
  ) {}

  @Handles('getSchedule')
  get(@Input() { params }: RequestOf<'getSchedule'>): ResponseOf<'getSchedule'> {
    return this.controlPlane.view((tx) => describeSchedule(tx, resolveService(tx, params.service)));
  }

  @Handles('runSchedule')
  run(
    @Input() { params }: RequestOf<'runSchedule'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'runSchedule'>> {
    return this.#write(params.service, caller, 'schedule.run', runNow);
  }

  @Handles('cancelSchedule')
  cancel(
    @Input() { params, query }: RequestOf<'cancelSchedule'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'cancelSchedule'>> {
    return this.#write(params.service, caller, 'schedule.cancel', (tx, job) => cancelRun(tx, job, query.run));
  }

  @Handles('suspendSchedule')
  suspend(
    @Input() { params }: RequestOf<'suspendSchedule'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'suspendSchedule'>> {
    return this.#write(params.service, caller, 'schedule.suspend', suspendSchedule);
  }

  @Handles('resumeSchedule')
  resume(
    @Input() { params }: RequestOf<'resumeSchedule'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'resumeSchedule'>> {
    return this.#write(params.service, caller, 'schedule.resume', resumeSchedule);
  }

  async #write(
    ref: string,
    caller: Caller,
    action: string,
    change: (tx: WriteTx, service: Service, by: string) => Service,
  ): Promise<ResponseOf<'runSchedule'>> {
    const { rev, value } = await this.writer.write<Service>(
      caller,
      { action, target: specTarget('service') },
      (tx) => change(tx, resolveService(tx, ref), caller.actor.name),
    );
    return { rev, item: this.controlPlane.view((tx) => describeSchedule(tx, value)) };
  }
}
