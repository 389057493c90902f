import {
  Inject,
  Injectable,
  type CallHandler,
  type ExecutionContext,
  type NestInterceptor,
} from '@nestjs/common';
import type { Request } from 'express';
import type { Observable } from 'rxjs';

import { ENDPOINTS, type Endpoint } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { Clock } from '@skep/kernel';

import { assertAccess, authorize } from '../access/authorization.ts';
import { CLOCK, CONTROL_PLANE } from '../core/tokens.ts';
import { operationOf } from '../request/endpoint.decorator.ts';
import { contextOf } from '../request/request-context.ts';

/**
 * Repeats the authorization check just before the handler, on the manager that runs it. After the guard, a request may
 * wait for its body, a leader or a queue slot, or it may come from a follower with stale state.
 */
@Injectable()
export class AuthorizationInterceptor implements NestInterceptor {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    const operation = operationOf(context);
    if (operation !== undefined) {
      const { access }: Endpoint = ENDPOINTS[operation];
      const request = contextOf(context.switchToHttp().getRequest<Request>());
      if (access !== 'public') {
        const { principal } = request;
        assertAccess(principal, 'signed-in');
        request.principal = this.controlPlane.view((tx) =>
          authorize(tx, principal, { access, nowMs: this.clock.nowMs() }),
        );
      }
    }
    return next.handle();
  }
}
