import {
  Inject,
  Injectable,
  StreamableFile,
  type CallHandler,
  type ExecutionContext,
  type NestInterceptor,
} from '@nestjs/common';
import type { Request } from 'express';
import { mergeMap, type Observable } from 'rxjs';

import { MASKED_VALUE, isSensitiveLabelFilter, mask, type Operation } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';

import { CONTROL_PLANE } from '../core/tokens.ts';
import { operationOf } from '../request/endpoint.decorator.ts';
import { JsonList } from '../request/list-response.ts';
import { contextOf } from '../request/request-context.ts';
import { isMaskedFor } from './mask.ts';

const MASKED_DATA = Buffer.from(MASKED_VALUE).toString('base64');

/** Operations that store a spec or the content of a config from the request. */
const STORING: ReadonlySet<Operation> = new Set([
  'createService',
  'putService',
  'patchService',
  'deployStack',
  'createConfig',
  'rotateConfig',
]);

/**
 * Masks sensitive values in every REST response to viewers and operators, including responses relayed from the leader.
 * It also rejects requests that would store a mask, such as the deploy of a file that a viewer exported.
 */
@Injectable()
export class MaskingInterceptor implements NestInterceptor {
  constructor(@Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane) {}

  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    const operation = operationOf(context);
    if (operation === undefined) {
      return next.handle();
    }
    const request = context.switchToHttp().getRequest<Request>();
    if (STORING.has(operation)) {
      assertNoMask(request.body);
    }
    return next.handle().pipe(
      mergeMap((body: unknown) => {
        const role = contextOf(request).scope?.role;
        if (role === undefined || !this.controlPlane.view((tx) => isMaskedFor(tx, role))) {
          return Promise.resolve(body);
        }
        assertNoSensitiveFilter(request);
        return Promise.resolve(maskResponse(operation, body));
      }),
    );
  }
}

function maskResponse(operation: Operation, body: unknown): unknown {
  if (body instanceof JsonList) {
    return body.mapItems(mask);
  }
  if (body instanceof StreamableFile) {
    throw new SwarmError(
      'permission_denied',
      'a download cannot be masked, so it requires the role deployer',
    );
  }
  return operation === 'getConfig'
    ? { ...mask(body as object), data: MASKED_DATA, isMasked: true }
    : mask(body);
}

function assertNoSensitiveFilter({ query }: Request): void {
  if (
    [query['label']].flat().some((filter) => typeof filter === 'string' && isSensitiveLabelFilter(filter))
  ) {
    throw new SwarmError(
      'permission_denied',
      'a filter on the value of a masked label requires the role deployer',
    );
  }
}

function assertNoMask(body: unknown): void {
  const text = JSON.stringify(body ?? null);
  if (text.includes(MASKED_VALUE) || text.includes(`"${MASKED_DATA}"`)) {
    throw new SwarmError(
      'invalid_argument',
      `the request contains the placeholder ${MASKED_VALUE}; replace it with the real value, or read the object again as a deployer`,
    );
  }
}
