import type { IncomingMessage } from 'node:http';

import { Inject, Injectable } from '@nestjs/common';
import { CERTIFICATE_SCHEME } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { SwarmError, defined, tryParseJson, type Clock } from '@skep/kernel';
import { Actor, UnixPeer } from '@skep/model';
import { requireDockerListener } from '@skep/orchestrator/admin/access/docker-listener';
import type { ReadTx } from '@skep/store';
import { PEER_HEADER } from '@skep/wire';

import { CERTIFICATE_REVOKED, assertValidOnInternet, authorize } from '../access/authorization.ts';
import { CERTIFICATE_DIGEST_PREFIX, sha256Of } from '../access/credential.ts';
import {
  NO_PRINCIPAL,
  PRINCIPAL_HEADER,
  VIA_HEADER,
  localPrincipal,
  parsePrincipal,
  sessionPrincipal,
  tokenActorName,
  type Principal,
} from '../access/principal.ts';
import type { ManagerConfig } from '../core/config.ts';
import { CLOCK, CONFIG, UNFILTERED_CONTROL_PLANE } from '../core/tokens.ts';
import { contextOf, isFromAgent, type RequestContext } from '../request/request-context.ts';
import { readCookie, sessionCookieName } from './cookies.ts';

/** Authenticates a request by the local socket, a session cookie, an API token or a Docker client certificate. */
@Injectable()
export class Authenticator {
  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  /**
   * Returns the principal of a request, or undefined if it has no credentials.
   * @throws SwarmError `unauthenticated` for unknown or expired credentials.
   */
  authenticate(request: IncomingMessage): Principal | undefined {
    const context = contextOf(request);
    if (context.principal !== undefined) {
      return context.principal;
    }
    const principal = this.#find(request, context);
    if (principal !== undefined) {
      if (context.isFromInternet) {
        this.controlPlane.view((tx) => assertValidOnInternet(tx, principal));
      }
      context.principal = principal;
    }
    return principal;
  }

  #find(request: IncomingMessage, context: RequestContext): Principal | undefined {
    const via = headerText(request, VIA_HEADER);
    const authorization = headerText(request, 'authorization');
    // A token also applies on the local socket: the caller gets the token's permissions instead of root's.
    if (context.listener === 'local' && (context.isForwarded || authorization === undefined)) {
      const forwarded = context.isForwarded ? headerText(request, PRINCIPAL_HEADER) : undefined;
      if (forwarded === NO_PRINCIPAL) {
        return undefined;
      }
      return forwarded === undefined ? this.#local(request, via) : parsePrincipal(forwarded);
    }
    if (authorization?.startsWith(`${CERTIFICATE_SCHEME} `) === true && isFromAgent(request)) {
      return this.#byCertificate(authorization.slice(CERTIFICATE_SCHEME.length + 1), context);
    }
    if (authorization !== undefined) {
      const bearer = /^Bearer +(\S+)$/i.exec(authorization)?.[1];
      if (bearer === undefined) {
        throw new SwarmError('unauthenticated', 'the Authorization header must be "Bearer <API token>"');
      }
      return this.#byToken(bearer, context, via);
    }
    const cookie = readCookie(headerText(request, 'cookie'), sessionCookieName(context.isSecure));
    return cookie === undefined ? undefined : this.#bySession(cookie, context);
  }

  /** swarmd names the process that uses its socket. */
  #local(request: IncomingMessage, via: string | undefined): Principal {
    const principal = localPrincipal(this.config.hostname, via);
    const header = headerText(request, PEER_HEADER);
    const peer =
      header === undefined
        ? undefined
        : UnixPeer.safeParse(tryParseJson(Buffer.from(header, 'base64url').toString())).data;
    return peer === undefined ? principal : { ...principal, peer };
  }

  #byToken(text: string, context: RequestContext, via: string | undefined): Principal {
    const parsed = Actor.shape.via.safeParse(via);
    return this.controlPlane.view((tx) => {
      const token = tx.apiTokenBySha256(sha256Of(text));
      if (token === undefined) {
        throw new SwarmError('unauthenticated', 'invalid API token; it may have been removed');
      }
      const owner = tx.get('user', token.ownerId);
      return this.#withCurrentRole(
        tx,
        defined({
          kind: 'token',
          id: tokenActorName(token, owner),
          name: token.name,
          role: token.role,
          tokenId: token.id,
          userId: owner?.id,
          from: context.from,
          via: parsed.success ? parsed.data : 'api',
        }),
      );
    });
  }

  /** swarmd has verified that the client has the key of the certificate with this digest. */
  #byCertificate(sha256: string, { from }: RequestContext): Principal {
    return this.controlPlane.view((tx) => {
      const token = tx.apiTokenBySha256(CERTIFICATE_DIGEST_PREFIX + sha256);
      if (token === undefined) {
        throw new SwarmError('unauthenticated', CERTIFICATE_REVOKED);
      }
      requireDockerListener(tx);
      const owner = tx.get('user', token.ownerId);
      return this.#withCurrentRole(
        tx,
        defined({
          kind: 'token',
          id: tokenActorName(token, owner),
          name: owner?.name ?? token.name,
          role: token.role,
          tokenId: token.id,
          userId: owner?.id,
          from,
          via: 'docker',
        }),
      );
    });
  }

  #bySession(cookie: string, context: RequestContext): Principal {
    return this.controlPlane.view((tx) => {
      const session = tx.sessionBySha256(sha256Of(cookie));
      const user = session === undefined ? undefined : tx.get('user', session.userId);
      if (session === undefined || user === undefined) {
        throw new SwarmError('unauthenticated', 'the session has expired or was revoked; sign in again');
      }
      return this.#withCurrentRole(tx, sessionPrincipal(user, session, context.from));
    });
  }

  #withCurrentRole(tx: ReadTx, principal: Principal): Principal {
    return authorize(tx, principal, { access: 'signed-in', nowMs: this.clock.nowMs() });
  }
}

export function headerText(request: IncomingMessage, name: string): string | undefined {
  const value = request.headers[name];
  return typeof value === 'string' && value !== '' ? value : undefined;
}

/**
 * CSRF protection for cookie sessions, in addition to SameSite=Strict. The origin must match, and writes need a header
 * that an HTML form cannot send.
 * @throws SwarmError `permission_denied`.
 */
export function assertSameOrigin(request: IncomingMessage, options: { readonly isChange: boolean }): void {
  const origin = headerText(request, 'origin');
  if (origin !== undefined && URL.parse(origin)?.host !== headerText(request, 'host')) {
    throw new SwarmError(
      'permission_denied',
      `cross-origin requests from ${origin} cannot use a session cookie`,
    );
  }
  if (options.isChange && headerText(request, 'x-requested-with') === undefined) {
    throw new SwarmError(
      'permission_denied',
      'changes made with a session cookie require the X-Requested-With header; programs should use an API token',
    );
  }
}
