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
import { hasProjects, isFiltered } from '@skep/store';

import { admit, admitTo } from '../access/admit.ts';
import { assertSignedIn, authorize } from '../access/authorization.ts';
import { stateOf } from '../access/request-scope.ts';
import { runInScope } from '../access/scoped-state.ts';
import { CLOCK, UNFILTERED_CONTROL_PLANE } from '../core/tokens.ts';
import { operationOf } from '../request/endpoint.decorator.ts';
import { qualifyInput } from '../request/qualify-input.ts';
import { contextOf } from '../request/request-context.ts';
import { restScopeRequest } from '../request/request-refs.ts';

const TRANSFER_CHECK_MS = 1000;

/**
 * Repeats the authorization check just before the handler, on the manager that runs it. After the guard, a request may
 * wait for its body, a leader or a queue slot, or it may come from a follower with stale state.
 * The handler then runs in the scope of the request, which filters what it reads.
 * A file transfer can last for hours, so it is also checked while it runs.
 */
@Injectable()
export class AuthorizationInterceptor implements NestInterceptor {
  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    const operation = operationOf(context);
    const endpoint: Endpoint | undefined = operation && ENDPOINTS[operation];
    if (operation === undefined || endpoint === undefined || endpoint.access === 'public') {
      return next.handle();
    }
    const { access, body, response } = endpoint;
    const http = context.switchToHttp();
    const request = contextOf(http.getRequest<Request>());
    const { principal } = request;
    assertSignedIn(principal);
    const scopeRequest = restScopeRequest(operation, http.getRequest<Request>());
    const nowMs = this.clock.nowMs();
    const admitted = this.controlPlane.view((tx) =>
      // The scope of a read visits every project, and depends only on the state.
      scopeRequest.isRead && request.scope !== undefined && request.scopeLogIndex === tx.logIndex
        ? admitTo(tx, principal, request.scope, { access, nowMs })
        : admit(tx, principal, scopeRequest, nowMs),
    );
    const { scope } = admitted;
    Object.assign(request, admitted);
    if (endpoint.scope === 'project') {
      request.qualify = (input) =>
        this.controlPlane.view((complete) => {
          const tx = stateOf(complete, scope);
          return hasProjects(complete) || isFiltered(tx)
            ? qualifyInput({ tx, project: scope.project }, operation, input)
            : input;
        });
    }
    // A build checks its own permissions, and reports the error in its output.
    if ((body === Bytes || response === Bytes) && access !== 'image.build') {
      abortWhenDenied(http.getResponse<Response>(), () =>
        this.controlPlane.view((tx) =>
          authorize(tx, admitted.principal, { access, nowMs: this.clock.nowMs() }),
        ),
      );
    }
    return runInScope(scope, () => next.handle());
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
