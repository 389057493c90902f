import { X509Certificate, createPrivateKey, randomUUID, sign } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

const LIFETIME_SECONDS = 300;

export interface TokenRequest {
  readonly account: string | null;
  readonly scopes: readonly string[];
}

export interface TokenService {
  readonly realm: string;
  readonly requests: TokenRequest[];
  stop(): void;
}

/**
 * Starts a token service for one account, as specified by the distribution project. It exchanges Basic credentials for
 * a signed JWT with the requested scopes.
 */
export async function startTokenService(options: {
  readonly service: string;
  readonly issuer: string;
  readonly certificateFile: string;
  readonly keyFile: string;
  readonly username: string;
  readonly password: string;
  /** Whether a scope is allowed. One denied scope fails the entire request. */
  readonly isPermitted?: (scope: string) => boolean;
}): Promise<TokenService> {
  const certificate = new X509Certificate(readFileSync(options.certificateFile));
  const key = createPrivateKey(readFileSync(options.keyFile));
  const requests: TokenRequest[] = [];
  const expected = `Basic ${Buffer.from(`${options.username}:${options.password}`).toString('base64')}`;

  function issue(scopes: readonly string[]): string {
    const now = Math.floor(Date.now() / 1000);
    const encode = (part: object): string => Buffer.from(JSON.stringify(part)).toString('base64url');
    const access = scopes.map((scope) => {
      const [type, name, actions = ''] = scope.split(':');
      return { type, name, actions: actions.split(',') };
    });
    const head = encode({ typ: 'JWT', alg: 'ES256', x5c: [certificate.raw.toString('base64')] });
    const body = encode({
      iss: options.issuer,
      sub: options.username,
      aud: options.service,
      nbf: now - 10,
      iat: now,
      exp: now + LIFETIME_SECONDS,
      jti: randomUUID(),
      access,
    });
    const signature = sign('sha256', Buffer.from(`${head}.${body}`), { key, dsaEncoding: 'ieee-p1363' });
    return `${head}.${body}.${signature.toString('base64url')}`;
  }

  const server = createServer((request, response) => {
    const url = new URL(request.url ?? '/', 'http://service');
    const scopes = url.searchParams.getAll('scope');
    requests.push({ account: url.searchParams.get('account'), scopes });
    const isAuthorized =
      request.headers.authorization === expected &&
      scopes.every((scope) => options.isPermitted?.(scope) ?? true);
    response
      .writeHead(isAuthorized ? 200 : 401, { 'content-type': 'application/json' })
      .end(isAuthorized ? JSON.stringify({ token: issue(scopes), expires_in: LIFETIME_SECONDS }) : '{}');
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    realm: `http://127.0.0.1:${String((server.address() as AddressInfo).port)}/token`,
    requests,
    stop: () => {
      server.closeAllConnections();
      server.close();
    },
  };
}
