import { Controller, Inject } from '@nestjs/common';
import type { Plan, RequestOf, ResponseOf, StackView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { ServicePlanner, StackDeployer } from '@skep/controlplane/stacks';
import type { Clock } from '@skep/kernel';
import type { Service, Stack } from '@skep/model';
import { currentDeployment } from '@skep/orchestrator/core/commands/deployments';
import { resolveStack } from '@skep/orchestrator/core/commands/resolve';
import { STACK_LABEL } from '@skep/orchestrator/features/stacks/stack';
import type { ReadTx } from '@skep/store';

import { assertPermission } from '../../access/authorization.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { HistoryReader } from '../../history/history-reader.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import { toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { toDeploymentSummary } from '../../views/deployment-view.ts';
import { nodesOf } from '../../views/findings.ts';
import { servicesOfStack, toStackView } from '../../views/views.ts';
import { ServiceViewCache, subjectOf } from '../services/service-views.ts';

@Controller()
export class StacksController {
  constructor(
    @Inject(StackDeployer) private readonly stacks: StackDeployer<Caller>,
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(ServicePlanner) private readonly plans: ServicePlanner<Caller>,
    @Inject(HistoryReader) private readonly history: HistoryReader,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(ServiceViewCache) private readonly serviceViews: ServiceViewCache,
  ) {}

  @Handles('listStacks')
  list(@Input() { query }: RequestOf<'listStacks'>): ResponseOf<'listStacks'> {
    return this.controlPlane.view((tx) => {
      const page = toPage(tx.list('stack'), query, ({ id, name }) => ({ id, name }));
      const services = Map.groupBy(tx.list('service'), ({ spec }) => spec.labels?.[STACK_LABEL]);
      const items = page.items.map((stack) => this.#toView(tx, stack, services.get(stack.name) ?? []));
      return { ...page, items, rev: tx.logIndex };
    });
  }

  @Handles('getStack')
  get(@Input() { params }: RequestOf<'getStack'>): StackView {
    return this.#view(params.stack);
  }

  @Handles('deployStack')
  async deploy(
    @Input() { params, body }: RequestOf<'deployStack'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'deployStack'>> {
    const { rev, stack: _stack, ...result } = await this.stacks.deploy(params.stack, body, caller);
    return { rev, item: this.#view(params.stack), ...result };
  }

  @Handles('planStack')
  plan(@Input() { params, body }: RequestOf<'planStack'>, @From() caller: Caller): Promise<Plan> {
    return this.stacks.plan(params.stack, body, caller);
  }

  @Handles('getStackSource')
  source(@Input() { params, query }: RequestOf<'getStackSource'>): Promise<ResponseOf<'getStackSource'>> {
    return this.stacks.sources.source(params.stack, query.revision);
  }

  @Handles('exportStack')
  async export(@Input() { params }: RequestOf<'exportStack'>): Promise<ResponseOf<'exportStack'>> {
    return { name: params.stack, source: await this.stacks.sources.export(params.stack) };
  }

  @Handles('listStackRevisions')
  revisions(
    @Input() { params, query }: RequestOf<'listStackRevisions'>,
  ): Promise<ResponseOf<'listStackRevisions'>> {
    return this.history.stackRevisions(
      this.controlPlane.view((tx) => resolveStack(tx, params.stack)).id,
      query,
    );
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
    if (body.kind !== 'stack') {
      return this.plans.plan(body, caller);
    }
    this.controlPlane.view((tx) => assertPermission(tx, caller.principal, 'stack.write'));
    return this.stacks.plan(body.name, body, caller);
  }

  #view(name: string): StackView {
    return this.controlPlane.view((tx) => {
      const stack = resolveStack(tx, name);
      return this.#toView(tx, stack, servicesOfStack(tx, stack.name));
    });
  }

  #toView(tx: ReadTx, stack: Stack, services: readonly Service[]): StackView {
    const context = { nodeOf: nodesOf(tx), nowMs: this.clock.nowMs() };
    const view = toStackView(stack, services, (service) =>
      this.serviceViews.counts(subjectOf(tx, service), context),
    );
    const deployment = currentDeployment(tx, stack.name, services);
    return deployment === undefined ? view : { ...view, deployment: toDeploymentSummary(deployment) };
  }
}
