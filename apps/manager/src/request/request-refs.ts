import type { IncomingMessage } from 'node:http';
import type { Request } from 'express';

import { ENDPOINTS, PROJECT_HEADER, type Endpoint, type Operation } from '@skep/contract';
import { isRecord } from '@skep/kernel';

import type { ObjectRef, ScopeRequest } from '../access/request-scope.ts';

type Fields = Readonly<Record<string, unknown>>;

/** A path or query parameter with one of these names refers to an object of that kind. */
export const REF_KINDS = [
  'service',
  'task',
  'stack',
  'network',
  'secret',
  'config',
  'volume',
  'deployment',
] as const satisfies readonly ObjectRef['kind'][];

/** The operations that create the object whose `name` is in their body. */
export const CREATED_KINDS: Readonly<Partial<Record<Operation, ObjectRef['kind']>>> = {
  createService: 'service',
  createNetwork: 'network',
  createSecret: 'secret',
  createConfig: 'config',
};

function refsIn(fields: Fields): ObjectRef[] {
  return REF_KINDS.flatMap((kind) =>
    [fields[kind]].flat().flatMap((ref) => (typeof ref === 'string' ? { kind, ref } : [])),
  );
}

function refInBody(operation: Operation | undefined, body: unknown): ObjectRef | undefined {
  if (operation === undefined || !isRecord(body)) {
    return undefined;
  }
  const { name, service, spec } = body;
  const planned = operation === 'createPlan' ? (body['kind'] === 'stack' ? 'stack' : 'service') : undefined;
  const kind = CREATED_KINDS[operation] ?? planned;
  const ref = planned === 'service' ? (service ?? (isRecord(spec) ? spec['name'] : undefined)) : name;
  return kind !== undefined && typeof ref === 'string' ? { kind, ref } : undefined;
}

/** Returns the project that a client selected. A browser cannot set a header on a WebSocket or a download. */
export function selectedProject({ headers, url = '' }: IncomingMessage): string | undefined {
  const query = url.includes('project=')
    ? new URLSearchParams(url.slice(url.indexOf('?'))).get('project')
    : null;
  const selected = query ?? headers[PROJECT_HEADER];
  return typeof selected === 'string' && selected !== '' ? selected.slice(0, 256) : undefined;
}

/** Collects what decides the scope of a request. Its parts are not validated yet. */
export function scopeRequestOf(
  endpoint: Pick<Endpoint, 'access' | 'scope'> & { readonly isRead: boolean; readonly operation?: Operation },
  request: IncomingMessage,
  { params, query = {}, body }: { readonly params: Fields; readonly query?: Fields; readonly body?: unknown },
): ScopeRequest {
  const { access, scope, isRead, operation } = endpoint;
  const { project } = params;
  return {
    access,
    scope,
    isRead,
    selected: typeof project === 'string' ? project : selectedProject(request),
    target: refsIn(params)[0] ?? refInBody(operation, body),
    filters: refsIn(query).slice(0, 100),
    isWide: query['node'] !== undefined || access === 'audit.read',
  };
}

/** Returns what decides the scope of a REST request. */
export function restScopeRequest(operation: Operation, request: Request): ScopeRequest {
  const { access, scope, method }: Endpoint = ENDPOINTS[operation];
  const { params, query } = request;
  const body: unknown = request.body;
  return scopeRequestOf({ access, scope, operation, isRead: method === 'GET' }, request, {
    params,
    query,
    body,
  });
}
