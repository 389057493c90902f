import express, { type NextFunction, type Request, type RequestHandler, type Response } from 'express';

import { API_PREFIX, Bytes, type Access } from '@skep/contract';
import { SwarmError, errorMessage, isRecord, isSwarmError } from '@skep/kernel';

import { assertSignedIn } from '../access/authorization.ts';
import type { Principal } from '../access/principal.ts';
import { endpointOf } from './endpoint-match.ts';
import { shapeProblem } from './json-shape.ts';
import { contextOf } from './request-context.ts';

/** Body limit for authorized requests. */
const BODY_BYTES_MAX = 4 * 1024 * 1024;
/** Body limit for all other requests, and for account requests, which hold only names and passwords. */
const SMALL_BODY_BYTES_MAX = 16 * 1024;

/** The media type of binary requests between managers. */
export const CBOR_TYPE = 'application/cbor';

const SMALL: ReadonlySet<Access> = new Set(['public', 'signed-in', 'token.own', 'setup.write']);

const parserOf = (limit: number): RequestHandler =>
  express.json({
    limit,
    strict: false,
    // curl sends JSON with the form content type by default. CSRF protection relies on a separate header
    // (auth.guard.ts).
    type: () => true,
    verify: (_request, _response, body, encoding) => {
      const problem = encoding === 'utf-8' ? shapeProblem(body) : 'the request body must be UTF-8';
      if (problem !== undefined) {
        throw new SwarmError('invalid_argument', problem);
      }
    },
  });

const parseLarge = parserOf(BODY_BYTES_MAX);
const parseSmall = parserOf(SMALL_BODY_BYTES_MAX);
const parseBytes = express.raw({ limit: BODY_BYTES_MAX, type: CBOR_TYPE });

interface AuthPorts {
  readonly identify: (request: Request) => Principal | undefined;
  /** @throws SwarmError unless the principal has the permission for the cluster, or in any project. */
  readonly assertAnywhere: (principal: Principal, access: Access) => void;
}

/**
 * Middleware that parses JSON bodies after authentication. Anonymous clients may send a body only to public operations,
 * and only authorized clients may send a large one. Errors name the problem and its position.
 */
export function jsonBody({ identify, assertAnywhere }: AuthPorts): RequestHandler {
  return (request: Request, response: Response, next: NextFunction) => {
    if (endpointOf(request.method, request.path)?.body === Bytes) {
      // The handler streams the body after the guard has admitted the request.
      next();
      return;
    }
    if (contextOf(request).isForwarded && request.headers['content-type'] === CBOR_TYPE) {
      parseBytes(request, response, (error?: unknown) => {
        next(error === undefined ? undefined : toSwarmError(error, BODY_BYTES_MAX));
      });
      return;
    }
    const access = hasBody(request) ? accessOf(request) : undefined;
    if (access === undefined) {
      next();
      return;
    }
    const denial = access === 'public' ? undefined : denialOf(identify(request), access, assertAnywhere);
    if (denial?.code === 'unauthenticated') {
      throw denial;
    }
    // A small body is parsed even if the request is denied, so that the guard can audit its target.
    const isSmall = denial !== undefined || SMALL.has(access);
    (isSmall ? parseSmall : parseLarge)(request, response, (error?: unknown) => {
      const limit = isSmall ? SMALL_BODY_BYTES_MAX : BODY_BYTES_MAX;
      next(error === undefined ? undefined : (denial ?? toSwarmError(error, limit)));
    });
  };
}

function hasBody({ headers }: Request): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
}

function denialOf(
  principal: Principal | undefined,
  access: Access,
  assertAnywhere: AuthPorts['assertAnywhere'],
): SwarmError | undefined {
  try {
    assertSignedIn(principal);
    assertAnywhere(principal, access);
    return undefined;
  } catch (error: unknown) {
    if (isSwarmError(error)) {
      return error;
    }
    throw error;
  }
}

/**
 * Returns the access that a request requires, or undefined if its body is not read. The routes outside the endpoint
 * table are those between managers, and the webhooks, which read their own bodies.
 */
function accessOf(request: Request): Access | undefined {
  const endpoint = endpointOf(request.method, request.path);
  const isInternal = contextOf(request).listener === 'local' && !request.path.startsWith(API_PREFIX);
  return endpoint?.access ?? (isInternal ? 'signed-in' : undefined);
}

export function abortedBody(): SwarmError {
  return new SwarmError('cancelled', 'the client disconnected before it sent the complete request body');
}

function toSwarmError(error: unknown, limit: number): SwarmError {
  switch (isRecord(error) ? error['type'] : undefined) {
    case 'entity.too.large':
      return new SwarmError(
        'too_large',
        `the request body is larger than ${limit === BODY_BYTES_MAX ? '4 MiB' : '16 KiB'}`,
      );
    case 'entity.parse.failed':
      return new SwarmError('invalid_argument', `the request body is not valid JSON: ${jsonMessage(error)}`);
    case 'entity.verify.failed':
    case 'encoding.unsupported':
    case 'charset.unsupported':
      return new SwarmError('invalid_argument', errorMessage(error));
    case 'request.aborted':
      return abortedBody();
    default:
      return new SwarmError('invalid_argument', `failed to read the request body: ${errorMessage(error)}`);
  }
}

/**
 * Extracts the position from V8's `... in JSON at position 7 (line 1 column 8)`. The rest quotes the body, which may
 * hold a secret.
 */
function jsonMessage(error: unknown): string {
  const message = errorMessage(error);
  const position = /at position (\d+)(?: \(line (\d+) column (\d+)\))?/.exec(message);
  if (position === null) {
    return 'unexpected end of input';
  }
  return position[2] === undefined
    ? `at position ${position[1] ?? ''}`
    : `line ${position[2]}, column ${position[3] ?? ''} (position ${position[1] ?? ''})`;
}
