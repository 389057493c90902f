import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';

import { CLIENT_ADDRESS_HEADER, CERTIFICATE_SCHEME, type Access } from '@skep/contract';
import { plainAddress, type ErrorCode } from '@skep/kernel';
import type { Actor } from '@skep/model';
import { isPublicAddress } from '@skep/model/node-addresses';
import { PROXY_KEY_HEADER } from '@skep/wire';

import type { Principal } from '../access/principal.ts';
import type { RequestScope } from '../access/request-scope.ts';
import { suggestsInternet } from './internet-client.ts';

/** The listener that received a request. `local` is the Unix socket, whose users are administrators. */
export type ListenerKind = 'local' | 'network';

export type RequestInput = Record<'params' | 'query' | 'body', unknown>;

export interface RequestContext {
  readonly requestId: string;
  readonly listener: ListenerKind;
  readonly isSecure: boolean;
  /** Whether a follower forwarded it to this manager, the leader. */
  readonly isForwarded: boolean;
  /** The client's address, or the hostname on the local socket. */
  readonly from: string;
  /** Whether the client may be on the internet. It can depend on unverified headers, so use it only to require more. */
  readonly isFromInternet: boolean;
  principal?: Principal;
  /** Set when the request is admitted. */
  scope?: RequestScope;
  /** The log index of the state in which the guard decided `scope`. */
  scopeLogIndex?: number;
  /** Resolves the short names of the validated request. */
  qualify?: (input: RequestInput) => RequestInput;
  /** The error code of the response. */
  problem?: ErrorCode;
}

/**
 * Headers of a forwarded request. They are trusted only together with this process's key, so that other users of the
 * local socket cannot impersonate a principal.
 */
export const FORWARD_KEY_HEADER = 'x-skep-forward-key';
export const FORWARD_KEY = randomBytes(32).toString('hex');
export const FROM_HEADER = CLIENT_ADDRESS_HEADER;
export const SECURE_HEADER = 'x-skep-secure';
export const INTERNET_HEADER = 'x-skep-internet';

/** The console's ID of one write. Unlike a trace ID or `x-request-id`, no proxy replaces it or shares it between requests. */
export const WRITE_ID_HEADER = 'x-skep-write-id';

/** The caller of an operation, and the request ID that correlates logs, audit entries and tasks. */
export interface Caller {
  readonly principal: Principal;
  readonly actor: Actor;
  readonly requestId: string;
  /** The access that the operation requires. It is checked again when the change is written. */
  readonly access: Access;
}

const contexts = new WeakMap<IncomingMessage, RequestContext>();

/** Creates the context of a request. Call it once, when the request arrives. */
export function openContext(
  request: IncomingMessage,
  source: {
    readonly listener: ListenerKind;
    readonly isSecure: boolean;
    readonly hostname: string;
    /** Returns the key of the cluster's ingress proxies. */
    readonly proxyKey?: () => string | undefined;
  },
): RequestContext {
  const isLocal = source.listener === 'local';
  const isForwarded = isLocal && request.headers[FORWARD_KEY_HEADER] === FORWARD_KEY;
  const isForDockerClient =
    isLocal && request.headers.authorization?.startsWith(`${CERTIFICATE_SCHEME} `) === true;
  const forwardedFrom = isForwarded || isForDockerClient ? request.headers[FROM_HEADER] : undefined;
  const from =
    typeof forwardedFrom === 'string'
      ? forwardedFrom
      : isLocal
        ? source.hostname
        : (proxiedClient(request, source.proxyKey) ?? plainAddress(request.socket.remoteAddress));
  const context: RequestContext = {
    requestId: requestIdOf(request),
    listener: source.listener,
    isSecure: isForwarded ? request.headers[SECURE_HEADER] === '1' : source.isSecure,
    isForwarded,
    from,
    isFromInternet:
      isPublicAddress(from) ||
      (isLocal
        ? isForwarded && request.headers[INTERNET_HEADER] === '1'
        : suggestsInternet(request.headers, request.socket, source.hostname)),
  };
  contexts.set(request, context);
  return context;
}

/** Returns the client's address if the request came through the cluster's own ingress proxy. */
function proxiedClient(
  { headers }: IncomingMessage,
  proxyKey: (() => string | undefined) | undefined,
): string | undefined {
  const { [PROXY_KEY_HEADER]: presented, 'x-forwarded-for': client } = headers;
  if (typeof presented !== 'string' || typeof client !== 'string' || isIP(client) === 0) {
    return undefined;
  }
  const [actual, expected] = [Buffer.from(presented), Buffer.from(proxyKey?.() ?? '')];
  const isTrusted =
    expected.length > 0 && actual.length === expected.length && timingSafeEqual(actual, expected);
  return isTrusted ? client : undefined;
}

/** Whether swarmd itself sent a request. It removes the header from requests that it only proxies. */
export function isFromAgent(request: IncomingMessage): boolean {
  const { listener, isForwarded } = contextOf(request);
  return listener === 'local' && !isForwarded && request.headers[FROM_HEADER] !== undefined;
}

/** @throws Error if the request has no context, which is a programming error. */
export function contextOf(request: IncomingMessage): RequestContext {
  const context = contexts.get(request);
  if (context === undefined) {
    throw new Error('the request has no context');
  }
  return context;
}

const REQUEST_ID_PATTERN = /^[A-Za-z0-9_-]{8,64}$/;

/** Returns the ID in a header, if it is well-formed. */
export function idInHeader({ headers }: IncomingMessage, name: string): string | undefined {
  const value = headers[name];
  return typeof value === 'string' && REQUEST_ID_PATTERN.test(value) ? value : undefined;
}

/** Returns the write ID, the trace ID of a W3C `traceparent`, `x-request-id`, or a new ID of 16 hexadecimal digits. */
function requestIdOf(request: IncomingMessage): string {
  const traceparent = request.headers['traceparent'];
  const trace = typeof traceparent === 'string' ? /^00-([0-9a-f]{32})-/.exec(traceparent)?.[1] : undefined;
  return (
    idInHeader(request, WRITE_ID_HEADER) ??
    trace ??
    idInHeader(request, 'x-request-id') ??
    randomBytes(8).toString('hex')
  );
}
