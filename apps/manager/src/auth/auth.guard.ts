import { Inject, Injectable, type CanActivate, type ExecutionContext } from '@nestjs/common';
import type { Request } from 'express';

import { ENDPOINTS, type Endpoint, type Operation } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';

import { IGNORE_EXPIRY, assertSignedIn, authorize, grantsOf, inProject } from '../access/authorization.ts';
import type { Principal } from '../access/principal.ts';
import { scopeOf } from '../access/request-scope.ts';
import { assertAllowedForStack } from '../access/stack-token.ts';
import { FailureAudit } from '../audit/failure-audit.ts';
import { UNFILTERED_CONTROL_PLANE } from '../core/tokens.ts';
import { operationOf } from '../request/endpoint.decorator.ts';
import { contextOf } from '../request/request-context.ts';
import { restScopeRequest } from '../request/request-refs.ts';
import { Authenticator, assertSameOrigin } from './authenticator.ts';
import { SessionExtender } from './session-extender.ts';

/** Operations that do not write to the store, but whose denial is audited like that of a write. */
const SENSITIVE_READS: ReadonlySet<Operation> = new Set([
  'getJoinTokens',
  'getUnlockKey',
  'backupCluster',
  'downloadVolume',
  'downloadVolumeFile',
  'uploadVolumeFile',
  'listVolumeImport',
  'writeVolumeImport',
  'statTaskPath',
  'downloadTaskArchive',
  'downloadTaskFile',
  'uploadTaskArchive',
  'uploadTaskFile',
  'buildImage',
  'uploadImage',
  'cancelBuild',
]);

/** Admits a request if its principal has the access that the endpoint table requires. */
@Injectable()
export class AuthGuard implements CanActivate {
  constructor(
    @Inject(Authenticator) private readonly authenticator: Authenticator,
    @Inject(SessionExtender) private readonly extender: SessionExtender,
    @Inject(FailureAudit) private readonly failures: FailureAudit,
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
  ) {}

  canActivate(context: ExecutionContext): boolean {
    const operation = operationOf(context);
    if (operation === undefined) {
      return true;
    }
    const endpoint: Endpoint = ENDPOINTS[operation];
    const request = context.switchToHttp().getRequest<Request>();
    if (endpoint.access === 'public') {
      return true;
    }
    const principal = this.authenticator.authenticate(request);
    if (principal?.kind === 'user' && !contextOf(request).isForwarded) {
      assertSameOrigin(request, { isChange: endpoint.method !== 'GET' });
    }
    // The console polls the findings even in a hidden tab, which must not keep an unused session alive.
    if (operation !== 'listFindings') {
      this.extender.touch(contextOf(request));
    }
    this.#assertAccess(operation, request, principal);
    return true;
  }

  #assertAccess(operation: Operation, request: Request, principal: Principal | undefined): void {
    const endpoint: Endpoint = ENDPOINTS[operation];
    try {
      assertSignedIn(principal);
      this.controlPlane.view((tx) => {
        const grants = grantsOf(tx, principal);
        const scope = scopeOf(tx, grants, restScopeRequest(operation, request));
        const context = contextOf(request);
        // Set first, so that a denial is audited in the project of the request.
        context.principal = inProject(principal, scope.project);
        context.scope = scope;
        context.scopeLogIndex = tx.logIndex;
        context.principal = authorize(tx, context.principal, {
          access: endpoint.access,
          nowMs: IGNORE_EXPIRY,
        });
        assertAllowedForStack(principal, grants, operation);
      });
    } catch (error: unknown) {
      if (endpoint.isWrite || SENSITIVE_READS.has(operation)) {
        this.failures.record(operation, request, error);
      }
      throw error;
    }
  }
}
