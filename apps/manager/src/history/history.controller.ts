import { Controller, Inject } from '@nestjs/common';

import type { RequestOf, ResponseOf } from '@skep/contract';

import { From, Handles, Input } from '../request/endpoint.decorator.ts';
import type { Caller } from '../request/request-context.ts';
import { HistoryReader } from './history-reader.ts';

@Controller()
export class HistoryController {
  constructor(@Inject(HistoryReader) private readonly history: HistoryReader) {}

  @Handles('listEvents')
  events(
    @Input() { query: { mine, ...query } }: RequestOf<'listEvents'>,
    @From() { actor }: Caller,
  ): Promise<ResponseOf<'listEvents'>> {
    return this.history.events(query, mine === true ? actor.name : undefined);
  }

  @Handles('listAudit')
  audit(@Input() { query }: RequestOf<'listAudit'>): Promise<ResponseOf<'listAudit'>> {
    return this.history.audit(query);
  }
}
