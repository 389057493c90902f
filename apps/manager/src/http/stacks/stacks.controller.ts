import { Controller, Inject } from '@nestjs/common';

import type { Plan, RequestOf, ResponseOf, StackView } from '@skep/contract';

import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { HistoryReader } from '../../history/history-reader.ts';
import { PlansService } from '../../../../../libs/controlplane/src/stacks/service-planner.ts';
import { StacksService } from '../../../../../libs/controlplane/src/stacks/stack-deployer.ts';
import { WantedStacks } from '../../../../../libs/controlplane/src/stacks/stack-sources.ts';

@Controller()
export class StacksController {
  constructor(
    @Inject(StacksService) private readonly stacks: StacksService,
    @Inject(WantedStacks) private readonly wanted: WantedStacks,
    @Inject(PlansService) private readonly plans: PlansService,
    @Inject(HistoryReader) private readonly history: HistoryReader,
  ) {}

  @Handles('listStacks')
  list(@Input() { query }: RequestOf<'listStacks'>): ResponseOf<'listStacks'> {
    return this.stacks.list(query);
  }

  @Handles('getStack')
  get(@Input() { params }: RequestOf<'getStack'>): StackView {
    return this.stacks.get(params.stack);
  }

  @Handles('deployStack')
  deploy(
    @Input() { params, body }: RequestOf<'deployStack'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'deployStack'>> {
    return this.stacks.deploy(params.stack, body, caller);
  }

  @Handles('planStack')
  plan(@Input() { params, body }: RequestOf<'planStack'>, @From() caller: Caller): Promise<Plan> {
    return this.stacks.plan(params.stack, body, caller);
  }

  @Handles('getStackSource')
  source(@Input() { params, query }: RequestOf<'getStackSource'>): Promise<ResponseOf<'getStackSource'>> {
    return this.wanted.source(params.stack, query.revision);
  }

  @Handles('exportStack')
  async export(@Input() { params }: RequestOf<'exportStack'>): Promise<ResponseOf<'exportStack'>> {
    return { name: params.stack, source: await this.wanted.export(params.stack) };
  }

  @Handles('listStackRevisions')
  revisions(
    @Input() { params, query }: RequestOf<'listStackRevisions'>,
  ): Promise<ResponseOf<'listStackRevisions'>> {
    return this.history.stackRevisions(this.stacks.find(params.stack).id, query);
  }

  @Handles('removeStack')
  remove(
    @Input() { params }: RequestOf<'removeStack'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeStack'>> {
    return this.stacks.remove(params.stack, caller);
  }

  @Handles('createPlan')
  createPlan(@Input() { body }: RequestOf<'createPlan'>, @From() caller: Caller): Promise<Plan> {
    return this.plans.plan(body, caller);
  }
}
