import { defined } from '@skep/kernel';
import { z } from 'zod';

import type { Access, Scope } from './permission.ts';

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

/**
 * One API operation. `path` is relative to `/api/v1` and has `:name` for each key of `params`. `params`, `query` and
 * `body` validate requests, and reject unknown keys by name.
 */
export interface Endpoint<
  P extends z.ZodType = z.ZodType,
  Q extends z.ZodType = z.ZodType,
  B extends z.ZodType = z.ZodType,
  R extends z.ZodType = z.ZodType,
> {
  readonly method: Method;
  readonly path: string;
  readonly tag: string;
  readonly summary: string;
  readonly access: Access;
  readonly scope: Scope;
  /** Whether the operation needs the leader because it writes to the replicated store or is a dry run of a write. */
  readonly isWrite: boolean;
  /** Whether it reads state that only the leader has. */
  readonly isAtLeader: boolean;
  /** Whether another manager responds with what it knows if the leader cannot. */
  readonly hasLocalFallback: boolean;
  readonly status: 200 | 201 | 204;
  readonly params: P;
  readonly query: Q;
  readonly body: B;
  readonly response: R;
  /** An example request body. */
  readonly example?: z.input<B>;
  /** Marks an undocumented path of another operation, which the CLI of the previous release calls. */
  readonly aliasOf?: string;
}

export const NoParams = z.strictObject({});
export const NoQuery = z.strictObject({});
export const NoBody = z.strictObject({}).optional();
export const NoContent = z.undefined();
/** A raw body of any length instead of JSON. */
export const Bytes = z.unknown();

interface EndpointInit<P extends z.ZodType, Q extends z.ZodType, B extends z.ZodType, R extends z.ZodType> {
  readonly method: Method;
  readonly path: string;
  readonly tag: string;
  readonly summary: string;
  readonly access: Access;
  readonly scope: Scope;
  readonly isWrite?: boolean;
  readonly isAtLeader?: boolean;
  readonly hasLocalFallback?: boolean;
  readonly status?: 200 | 201 | 204;
  readonly params?: P;
  readonly query?: Q;
  readonly body?: B;
  readonly response: R;
  readonly example?: z.input<B>;
}

/** Defines an endpoint. Omitted schemas are empty, and every method but `GET` is a write by default. */
export function endpoint<
  R extends z.ZodType,
  P extends z.ZodType = typeof NoParams,
  Q extends z.ZodType = typeof NoQuery,
  B extends z.ZodType = typeof NoBody,
>(init: EndpointInit<P, Q, B, R>): Endpoint<P, Q, B, R> {
  const plain: Omit<Endpoint<P, Q, B, R>, 'params' | 'query' | 'body' | 'response'> = defined({
    method: init.method,
    path: init.path,
    tag: init.tag,
    summary: init.summary,
    access: init.access,
    scope: init.scope,
    isWrite: init.isWrite ?? init.method !== 'GET',
    isAtLeader: init.isAtLeader ?? false,
    hasLocalFallback: init.hasLocalFallback === true,
    status: init.status ?? 200,
    example: init.example,
  });
  // The bundle builds a schema when it is first read, and most processes read few.
  return {
    ...plain,
    get params() {
      return init.params ?? (NoParams as unknown as P);
    },
    get query() {
      return init.query ?? (NoQuery as unknown as Q);
    },
    get body() {
      return init.body ?? (NoBody as unknown as B);
    },
    get response() {
      return init.response;
    },
  };
}
