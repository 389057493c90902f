import { Controller, Inject } from '@nestjs/common';

import type { Plan, RequestOf, ResponseOf } from '@skep/contract';

import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { StackGitService } from './stack-git.service.ts';

@Controller()
export class StackGitController {
  constructor(@Inject(StackGitService) private readonly service: StackGitService) {}

  @Handles('getStackGit')
  get(@Input() { params }: RequestOf<'getStackGit'>): ResponseOf<'getStackGit'> {
    return { git: this.service.get(params.stack) };
  }

  @Handles('deployStackGit')
  deploy(
    @Input() { params, body }: RequestOf<'deployStackGit'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'deployStackGit'>> {
    return this.service.deploy(params.stack, body, caller);
  }

  @Handles('planStackGit')
  plan(@Input() { params, body }: RequestOf<'planStackGit'>, @From() caller: Caller): Promise<Plan> {
    return this.service.plan(params.stack, body, caller);
  }

  @Handles('updateStackGit')
  update(
    @Input() { params, body }: RequestOf<'updateStackGit'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'updateStackGit'>> {
    return this.service.update(params.stack, body, caller);
  }

  @Handles('syncStackGit')
  sync(
    @Input() { params, body }: RequestOf<'syncStackGit'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'syncStackGit'>> {
    return this.service.syncNow(params.stack, body?.reset, caller);
  }

  @Handles('lookAtStackGit')
  syncByReleasedPath(
    @Input() request: RequestOf<'syncStackGit'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'syncStackGit'>> {
    return this.sync(request, caller);
  }

  @Handles('removeStackGit')
  remove(
    @Input() { params }: RequestOf<'removeStackGit'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeStackGit'>> {
    return this.service.remove(params.stack, caller);
  }
}
