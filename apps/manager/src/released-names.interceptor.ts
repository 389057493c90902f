import {
  Inject,
  Injectable,
  type CallHandler,
  type ExecutionContext,
  type NestInterceptor,
} from '@nestjs/common';
import { supports } from '@skep/model';
import type { ReadTx } from '@skep/store';
import type { Request } from 'express';
import { catchError, map, throwError, type Observable } from 'rxjs';

import {
  ENDPOINTS,
  toRequestPath,
  toStandardRequest,
  withBothNames,
  withReleasedNames,
  type Endpoint,
  type Operation,
} from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, isDeepEqual, isSwarmError } from '@skep/kernel';

import { CONTROL_PLANE } from './core/tokens.ts';
import { toScheduleSettings } from './http/backups/backup-views.ts';
import { toChannelSettings } from './http/notifications/channel-view.ts';
import { operationOf } from './request/endpoint.decorator.ts';

type ReadStored = (tx: ReadTx, params: Request['params']) => unknown;

const readGit: ReadStored = (tx, { stack }) => ({
  pollIntervalMs: tx.byName('stack', String(stack))?.git?.everyMs,
});

/** For each operation with a renamed field in its body: the stored values that the request replaces. */
const STORED: Readonly<Partial<Record<Operation, ReadStored>>> = {
  patchCluster: (tx) => ({ deployerPermissions: tx.cluster()?.deployerRights }),
  putBackupSchedule: (tx) => tx.list('backupPlan').map(toScheduleSettings)[0],
  putNotificationChannel: (tx, { channel }) =>
    tx
      .cluster()
      ?.notificationChannels?.filter(({ name }) => name === channel)
      .map(toChannelSettings)[0],
  deployStackGit: readGit,
  updateStackGit: readGit,
};

/**
 * Keeps the field names of released versions working. Handlers see and return only the standard names. It runs before
 * a request is forwarded, so that it also translates for a leader of a released version.
 */
@Injectable()
export class ReleasedNamesInterceptor implements NestInterceptor {
  constructor(@Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane) {}

  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    const operation = operationOf(context);
    if (operation === undefined) {
      return next.handle();
    }
    const endpoint: Endpoint = ENDPOINTS[operation];
    const request = context.switchToHttp().getRequest<Request>();
    const original: unknown = request.body;
    const standard = toStandardRequest(endpoint.body, original, () =>
      this.controlPlane.view((tx) => STORED[operation]?.(tx, request.params)),
    );
    if (standard !== original) {
      // Released names stay in the body, so that the leader reports errors with them. Validation accepts both.
      const isReleased = !isDeepEqual(standard, original) || this.#hasReleasedLeader();
      request.body = isReleased ? withReleasedNames(endpoint.body, standard) : standard;
    }
    return next.handle().pipe(
      map((body: unknown) => withBothNames(endpoint.response, body)),
      catchError((error: unknown) => throwError(() => withRequestPaths(error, endpoint, original))),
    );
  }

  #hasReleasedLeader(): boolean {
    const { leader, isLeader } = this.controlPlane.status();
    if (isLeader || leader === undefined) {
      return false;
    }
    return !this.controlPlane.view((tx) => supports(tx.get('node', leader.nodeId), 'standardFieldNames'));
  }
}

/** Returns the error with its fields named as the request named them. */
function withRequestPaths(error: unknown, endpoint: Endpoint, body: unknown): unknown {
  if (!isSwarmError(error)) {
    return error;
  }
  const fields = error.fields.map((field) => ({
    ...field,
    path: toRequestPath(endpoint.body, body, field.path),
  }));
  if (isDeepEqual(fields, error.fields)) {
    return error;
  }
  const message = error.message.replace(error.fields[0]?.path ?? '', () => fields[0]?.path ?? '');
  return new SwarmError(error.code, message, { fields, details: error.details });
}
