import {
  Inject,
  Injectable,
  type CallHandler,
  type ExecutionContext,
  type NestInterceptor,
} from '@nestjs/common';
import type { Request, Response } from 'express';
import type { Observable } from 'rxjs';

import { Bytes, ENDPOINTS, type Endpoint } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { processTimers } from '@skep/io/timers';
import { every, type Clock } from '@skep/kernel';

import { assertAccess, authorize } from '../access/authorization.ts';
import { CLOCK, CONTROL_PLANE } from '../core/tokens.ts';
import { operationOf } from '../request/endpoint.decorator.ts';
import { contextOf } from '../request/request-context.ts';

const TRANSFER_CHECK_MS = 1000;

/**
 * Repeats the authorization check just before the handler, on the manager that runs it. After the guard, a request may
 * wait for its body, a leader or a queue slot, or it may come from a follower with stale state.
 * A file transfer can last for hours, so it is also checked while it runs.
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
      const { access, body, response }: Endpoint = ENDPOINTS[operation];
      const request = contextOf(context.switchToHttp().getRequest<Request>());
      if (access !== 'public') {
        const { principal } = request;
        assertAccess(principal, 'signed-in');
        const check = () =>
          this.controlPlane.view((tx) => authorize(tx, principal, { access, nowMs: this.clock.nowMs() }));
        request.principal = check();
        // A build checks its own permissions, and reports the error in its output.
        if ((body === Bytes || response === Bytes) && access !== 'image.build') {
          abortWhenDenied(context.switchToHttp().getResponse<Response>(), check);
        }
      }
    }
    return next.handle();
  }
}

/** Closes the connection of a transfer when `check` throws. */
function abortWhenDenied(response: Response, check: () => unknown): void {
  if (response.destroyed) {
    return;
  }
  const stop = every(processTimers, TRANSFER_CHECK_MS, () => {
    try {
      check();
    } catch {
      response.destroy();
    }
  });
  response.once('close', stop);
}
