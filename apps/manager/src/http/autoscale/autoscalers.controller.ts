import { Controller, Inject } from '@nestjs/common';

import type { RequestOf, ResponseOf } from '@skep/contract';
import type { Reader } from '@skep/reasons';

import { Localized } from '../../core/localized.decorator.ts';
import { Handles, Input } from '../../request/endpoint.decorator.ts';
import { AutoscalersService } from './autoscalers.service.ts';

@Controller()
export class AutoscalersController {
  constructor(@Inject(AutoscalersService) private readonly autoscalers: AutoscalersService) {}

  @Handles('listAutoscalers')
  list(
    @Input() { query }: RequestOf<'listAutoscalers'>,
    @Localized() reader: Reader,
  ): ResponseOf<'listAutoscalers'> {
    return this.autoscalers.list(query, reader);
  }

  @Handles('getAutoscaler')
  get(
    @Input() { params }: RequestOf<'getAutoscaler'>,
    @Localized() reader: Reader,
  ): ResponseOf<'getAutoscaler'> {
    return this.autoscalers.get(params.service, reader);
  }
}
