import { Controller, Inject } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { SleepController } from '@skep/controlplane/sleep';
import type { Service } from '@skep/model';
import { resolveService } from '@skep/orchestrator/core/commands/resolve';
import { wakeService } from '@skep/orchestrator/features/sleep/sleep';

import { specTarget } from '../../audit/targets.ts';
import { Writer } from '../../audit/writer.ts';
import { Duties } from '../../core/duties.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { ServicesService } from './services.service.ts';

/** Runs the sleep of idle services, and wakes them on request. */
@Controller()
export class WakeController {
  constructor(
    @Inject(CONTROL_PLANE) controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(ServicesService) private readonly services: ServicesService,
    @Inject(Duties) duties: Duties,
  ) {
    const ports = { ...duties.ports, proxies: () => controlPlane.proxies() };
    duties.add(new ControllerLoop(ports, (term) => new SleepController(ports, term)));
  }

  @Handles('wakeService')
  async wake(
    @Input() { params }: RequestOf<'wakeService'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'wakeService'>> {
    const { value, rev } = await this.writer.write<Service>(
      caller,
      { action: 'service.wake', target: specTarget('service') },
      (tx) => {
        wakeService(tx, params.service);
        return resolveService(tx, params.service);
      },
    );
    return { rev, item: this.services.get(value.id) };
  }
}
