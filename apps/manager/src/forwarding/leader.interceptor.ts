import {
  Inject,
  Injectable,
  type CallHandler,
  type ExecutionContext,
  type NestInterceptor,
} from '@nestjs/common';
import type { Request, Response } from 'express';
import {
  catchError,
  defer,
  finalize,
  from,
  of,
  retry,
  switchMap,
  tap,
  throwError,
  timer,
  type Observable,
} from 'rxjs';

import {
  CLIENT_VERSION_HEADER,
  CONSISTENCY_HEADER,
  ENDPOINTS,
  PROJECT_HEADER,
  type Endpoint,
  type Operation,
} from '@skep/contract';
import type { ControlPlane, ForwardedResponse } from '@skep/controlplane';
import { SwarmError, defined, isRecord, isSwarmError } from '@skep/kernel';

import { FailureAudit } from '../audit/failure-audit.ts';
import { LeaderClient } from '../core/leader-client.ts';
import { nodeName } from '../core/lookup.ts';
import { CONTROL_PLANE } from '../core/tokens.ts';
import { operationOf } from '../request/endpoint.decorator.ts';
import { RelayedError } from '../request/relayed-error.ts';
import {
  FROM_HEADER,
  INTERNET_HEADER,
  SECURE_HEADER,
  WRITE_ID_HEADER,
  contextOf,
  idInHeader,
} from '../request/request-context.ts';
import { isUnknownRoute } from '../request/unknown-route.ts';

/** Response header of writes: the log index from which every manager shows the change. */
export const REV_HEADER = 'x-skep-rev';

/** Response header of possibly stale reads: the time since which this manager's state is frozen. */
export const KNOWN_UNTIL_HEADER = 'x-skep-known-until';

/** A request that this manager rejects because it has just lost leadership goes to the new leader. */
const FAILOVER_RETRIES = 3;
const FAILOVER_DELAY_MS = 100;

/** The number of recent log entries in which a repeated write of the console is recognized. */
const REPEAT_WINDOW = 2000;

/** Forwards requests that need the leader, and adds the log index of a write to the response headers. */
@Injectable()
export class LeaderInterceptor implements NestInterceptor {
  /** The request IDs of the console's writes in progress. */
  readonly #running = new Set<string>();

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(LeaderClient) private readonly leader: LeaderClient,
    @Inject(FailureAudit) private readonly failures: FailureAudit,
  ) {}

  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    const operation = operationOf(context);
    const http = context.switchToHttp();
    const response = http.getResponse<Response>();
    if (operation === undefined) {
      return next.handle();
    }
    response.setHeader('cache-control', 'no-store');
    const endpoint: Endpoint = ENDPOINTS[operation];
    const request = http.getRequest<Request>();
    const mayFallBack = endpoint.hasLocalFallback && !contextOf(request).isForwarded;
    if (mayFallBack ? !this.leader.hasLeader() : !endpoint.isWrite && !endpoint.isAtLeader) {
      const sinceMs = this.leader.frozenSinceMs;
      if (sinceMs !== undefined) {
        response.setHeader(KNOWN_UNTIL_HEADER, new Date(sinceMs).toISOString());
      }
      return request.headers[CONSISTENCY_HEADER] === 'linearizable'
        ? from(this.controlPlane.catchUp()).pipe(switchMap(() => next.handle()))
        : next.handle();
    }
    return defer(() => this.#forwardUnlessLeader(request)).pipe(
      switchMap((reply) =>
        reply === undefined
          ? this.#handleOnce(next, operation, { request, response })
          : relay(response, this.#assertSupported(endpoint, reply)),
      ),
      retry({
        count: FAILOVER_RETRIES,
        // A forwarded request is repeated by its sender.
        delay: (error: unknown) =>
          isSwarmError(error, 'not_leader') && !contextOf(request).isForwarded
            ? timer(FAILOVER_DELAY_MS)
            : throwError(() => error),
      }),
      catchError((error: unknown) => (mayFallBack ? next.handle() : throwError(() => error))),
    );
  }

  /**
   * Rejects a repeated write of the console. A browser or a proxy automatically resends a request when its connection fails,
   * and the copy can reach another manager. The audit records are replicated, so a new leader recognizes it too.
   */
  #handleOnce(
    next: CallHandler,
    operation: Operation,
    exchange: { readonly request: Request; readonly response: Response },
  ): Observable<unknown> {
    const { request } = exchange;
    // A write ID is also the request ID.
    const requestId = idInHeader(request, WRITE_ID_HEADER);
    if (!ENDPOINTS[operation].isWrite || requestId === undefined) {
      return this.#handle(next, operation, exchange);
    }
    const isRepeated =
      this.#running.has(requestId) ||
      this.controlPlane
        .historyAfter(this.controlPlane.appliedRev() - REPEAT_WINDOW, Infinity)
        .some(
          ({ record }) =>
            record.type === 'audit' && record.requestId === requestId && record.outcome === 'ok',
        );
    if (isRepeated) {
      throw new SwarmError(
        'failed_precondition',
        'the connection was interrupted after the cluster received this change, so it was not repeated; check the current state',
      );
    }
    this.#running.add(requestId);
    return this.#handle(next, operation, exchange).pipe(finalize(() => this.#running.delete(requestId)));
  }

  #handle(
    next: CallHandler,
    operation: Operation,
    { request, response }: { readonly request: Request; readonly response: Response },
  ): Observable<unknown> {
    const startRev = this.controlPlane.appliedRev();
    return next.handle().pipe(
      tap((body: unknown) => {
        // A follower responds only after it has applied this index. Otherwise it could refuse a session that it just opened.
        const rev =
          revOf(body) ?? (ENDPOINTS[operation].isWrite ? this.controlPlane.appliedRev() : undefined);
        if (rev !== undefined && !response.headersSent) {
          response.setHeader(REV_HEADER, String(rev));
        }
      }),
      catchError((error: unknown) => {
        if (ENDPOINTS[operation].isWrite) {
          this.failures.record(operation, request, error);
        }
        // `not_leader` promises that nothing was written.
        const isPartial = isSwarmError(error, 'not_leader') && this.#hasWritten(request, startRev);
        return throwError(() => (isPartial ? partialWriteError(error) : error));
      }),
    );
  }

  #hasWritten(request: Request, sinceRev: number): boolean {
    const { requestId } = contextOf(request);
    return this.controlPlane
      .historyAfter(sinceRev, Infinity)
      .some(({ record }) => record.type === 'audit' && record.requestId === requestId);
  }

  /** Reports an unknown route as `unimplemented`: during an upgrade, the leader may run an older version. */
  #assertSupported(endpoint: Endpoint, reply: ForwardedResponse): ForwardedResponse {
    const { leader } = this.controlPlane.status();
    // With a parameter in the path, a 404 can also mean that the object does not exist.
    const isAlwaysFound = endpoint.isAtLeader && !endpoint.path.includes(':');
    const isUnknown = reply.status === 404 && (isAlwaysFound || isUnknownRoute(reply.body));
    if (isUnknown && leader !== undefined) {
      const node = this.controlPlane.view((tx) => tx.get('node', leader.nodeId));
      throw new SwarmError(
        'unimplemented',
        `the leader runs an older version that does not support this request; upgrade ${node === undefined ? leader.addr : nodeName(node)}`,
      );
    }
    return reply;
  }

  async #forwardUnlessLeader(request: Request): Promise<ForwardedResponse | undefined> {
    const { principal, requestId, from: address, isSecure, isForwarded, isFromInternet } = contextOf(request);
    if (isForwarded) {
      if (!this.controlPlane.status().isLeader) {
        throw new SwarmError('not_leader', 'this manager is no longer the leader');
      }
      // A newly elected leader may have stale state, including permissions.
      await this.leader.waitForLeader();
      return undefined;
    }
    return this.leader.forward(
      defined({
        method: request.method,
        path: request.originalUrl,
        headers: {
          'content-type': 'application/json',
          'x-request-id': requestId,
          [FROM_HEADER]: address,
          [SECURE_HEADER]: isSecure ? '1' : '0',
          [INTERNET_HEADER]: isFromInternet ? '1' : '0',
          ...pickHeader(request, 'if-match'),
          ...pickHeader(request, 'accept-language'),
          ...pickHeader(request, 'x-requested-with'),
          ...pickHeader(request, WRITE_ID_HEADER),
          ...pickHeader(request, CLIENT_VERSION_HEADER),
          ...pickHeader(request, PROJECT_HEADER),
        },
        body: request.body === undefined ? undefined : Buffer.from(JSON.stringify(request.body), 'utf8'),
        principal,
      }),
    );
  }
}

function partialWriteError(cause: unknown): SwarmError {
  return new SwarmError(
    'unavailable',
    'the leader changed during the request; the change was applied at least in part, so check the current state before retrying',
    { cause },
  );
}

/** Returns the named header as a record, which is empty if the request lacks it. */
function pickHeader(request: Request, name: string): Record<string, string> {
  const value = request.headers[name];
  return typeof value === 'string' ? { [name]: value } : {};
}

function revOf(body: unknown): number | undefined {
  return isRecord(body) && typeof body['rev'] === 'number' ? body['rev'] : undefined;
}

function relay(response: Response, reply: ForwardedResponse): Observable<unknown> {
  if (reply.status > 299) {
    return throwError(() => new RelayedError(reply));
  }
  for (const name of ['set-cookie', REV_HEADER]) {
    const value = reply.headers[name];
    if (value !== undefined) {
      response.setHeader(name, value);
    }
  }
  const text = Buffer.from(reply.body).toString('utf8');
  return of(text === '' ? undefined : (JSON.parse(text) as unknown));
}
