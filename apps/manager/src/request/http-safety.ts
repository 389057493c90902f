import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';

import type { NextFunction, Request, RequestHandler, Response } from 'express';

import { SwarmError } from '@skep/kernel';

import { nameOfHost } from './internet-client.ts';
import { contextOf } from './request-context.ts';

/**
 * HSTS for one year, without subdomains. It is sent only behind a TLS proxy with a public certificate. With the
 * cluster's own certificate it would do harm: browsers apply it to all ports of a host, including published services
 * without TLS.
 */
const STRICT_TRANSPORT = 'max-age=31536000';

/** Middleware that sets security headers and rejects DNS rebinding. */
export function httpSafety(hostname: string): RequestHandler {
  return (request: Request, response: Response, next: NextFunction) => {
    const { listener, isSecure } = contextOf(request);
    response.setHeader('x-content-type-options', 'nosniff');
    if (listener === 'network' && request.headers['x-forwarded-proto'] === 'https') {
      response.setHeader('strict-transport-security', STRICT_TRANSPORT);
    }
    const isExposed = listener === 'network' && !isSecure && request.path.startsWith('/api/');
    next(isExposed && isForeignHost(request.headers, hostname) ? foreignHost(request, hostname) : undefined);
  };
}

/**
 * Reports whether a plain HTTP request may be DNS rebinding. With TLS the certificate rules that out. `Sec-Fetch-Site`
 * does too: browsers send it only to `https://`, so a proxy is in front. A request with a token is no attack either.
 * Headers of proxies without TLS are trusted, because the attacking page has no session and could reach only public
 * operations.
 */
export function isForeignHost(headers: IncomingHttpHeaders, hostname: string): boolean {
  const name = nameOfHost(headers.host);
  const isOwn =
    name === '' ||
    isIP(name) !== 0 ||
    name === 'localhost' ||
    name.endsWith('.localhost') ||
    name.split('.')[0] === hostname.toLowerCase().split('.')[0];
  const trustedHeaders = [
    'authorization',
    'sec-fetch-site',
    'forwarded',
    'x-forwarded-for',
    'x-forwarded-host',
  ];
  return !isOwn && !trustedHeaders.some((header) => headers[header] !== undefined);
}

function foreignHost(request: Request, hostname: string): SwarmError {
  return new SwarmError(
    'permission_denied',
    `host name "${nameOfHost(request.headers.host)}" is not allowed; use the manager's IP address, localhost or ${hostname}, or a proxy that sends X-Forwarded-Host`,
  );
}
