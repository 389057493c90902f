import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';

import type { NextFunction, Request, RequestHandler, Response } from 'express';

import { SwarmError } from '@skep/kernel';

import { contextOf } from './request-context.ts';

/**
 * A year; for this name only. Said where a proxy of one's own brings a public certificate. With the cluster's own one it
 * would do harm to whoever trusts it: browsers apply it to all ports of a host, published services without TLS included.
 */
const STRICT_TRANSPORT = 'max-age=31536000';

/** Tells browsers how to treat every answer, and refuses requests of pages that only pretend to be at this address. */
export function httpSafety(hostname: string): RequestHandler {
  return (request: Request, response: Response, next: NextFunction) => {
    const { door, isSecure } = contextOf(request);
    response.setHeader('x-content-type-options', 'nosniff');
    if (door === 'network' && request.headers['x-forwarded-proto'] === 'https') {
      response.setHeader('strict-transport-security', STRICT_TRANSPORT);
    }
    const isExposed = door === 'network' && !isSecure && request.path.startsWith('/api/');
    next(isExposed && isForeignHost(request.headers, hostname) ? foreignHost(request, hostname) : undefined);
  };
}

/**
 * Whether a request over plain HTTP may come from a page whose name somebody pointed at this host (DNS rebinding). With
 * TLS the certificate rules that out. So it does where a browser sends `Sec-Fetch-Site`, which it does to `https://`
 * only: a proxy stands before. Whoever brings a token is no such page. Headers of proxies without TLS are believed: such
 * a page has no session, so it could only ask what anybody may.
 */
export function isForeignHost(headers: IncomingHttpHeaders, hostname: string): boolean {
  const name = nameOf(headers.host);
  const isOwn =
    name === '' ||
    isIP(name) !== 0 ||
    name === 'localhost' ||
    name.endsWith('.localhost') ||
    name.split('.')[0] === hostname.toLowerCase().split('.')[0];
  const isVouchedFor = [
    'authorization',
    'sec-fetch-site',
    'forwarded',
    'x-forwarded-for',
    'x-forwarded-host',
  ];
  return !isOwn && !isVouchedFor.some((header) => headers[header] !== undefined);
}

/** The name in a Host header, without port and brackets. */
function nameOf(host: string | undefined): string {
  const match = /^(?:\[([^\]]*)\]|([^:]*))(?::\d*)?$/.exec(host ?? '');
  return match === null ? 'invalid' : (match[1] ?? match[2] ?? '').toLowerCase().replace(/\.$/, '');
}

function foreignHost(request: Request, hostname: string): SwarmError {
  return new SwarmError(
    'permission_denied',
    `host name "${nameOf(request.headers.host)}" is not allowed; use the manager's IP address, localhost or ${hostname}, or a proxy that sends X-Forwarded-Host`,
  );
}
