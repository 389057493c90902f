import { defined } from './defined.ts';

import { fail, ok, type Result } from './errors.ts';

/** An IP address or host name, with an optional port. */
export interface HostPort {
  /** Without brackets. */
  readonly host: string;
  readonly port?: number;
}

const BRACKETED = /^\[([0-9a-f:.]+(?:%[\w.-]+)?)\](?::(\d{1,5}))?$/i;
const BARE_IPV6 = /^[0-9a-f]*:[0-9a-f.]*:[0-9a-f:.]*(?:%[\w.-]+)?$/i;
const NAME_OR_IPV4 = /^([\w.-]+)(?::(\d{1,5}))?$/;

/**
 * Parses `host`, `host:port`, `fd00::1`, `[fd00::1]` and `[fd00::1]:port`. Ignores a `tcp://` prefix, as Docker does.
 */
export function parseHostPort(text: string): Result<HostPort> {
  const trimmed = text.trim().replace(/^tcp:\/\//, '');
  if (BARE_IPV6.test(trimmed)) {
    return ok({ host: trimmed });
  }
  const match = BRACKETED.exec(trimmed) ?? NAME_OR_IPV4.exec(trimmed);
  const port = match?.[2] === undefined ? undefined : Number(match[2]);
  if (match?.[1] === undefined || (port !== undefined && port > 65_535)) {
    return fail('invalid_argument', `"${text}" is not a valid address; use HOST, HOST:PORT or [IPV6]:PORT`);
  }
  return ok(defined({ host: match[1], port }));
}

/** Like {@link parseHostPort}, but requires a port. `:8377` means all addresses. */
export function parseListenAddress(text: string): Result<Required<HostPort>> {
  const parsed = parseHostPort(text.replace(/^:/, '0.0.0.0:'));
  if (!parsed.ok || parsed.value.port === undefined) {
    return fail('invalid_argument', `"${text}" must be HOST:PORT, [IPV6]:PORT or :PORT`);
  }
  const { host, port } = parsed.value;
  return ok({ host, port });
}

/** Returns the host of a validated address, without brackets. */
export function hostOf(address: string): string {
  const parsed = parseHostPort(address);
  return parsed.ok ? parsed.value.host : address;
}

/** Adds `port` to a validated address that has none. */
export function withPort(address: string, port: number): string {
  const parsed = parseHostPort(address);
  return parsed.ok ? formatHostPort(parsed.value.host, parsed.value.port ?? port) : address;
}

/** Joins host and port: `10.0.0.1:2377`, `[fd00::1]:2377`. */
export function formatHostPort(host: string, port: number): string {
  return `${formatHost(host)}:${String(port)}`;
}

/** Puts an IPv6 address in brackets, so that a port can follow it. */
export function formatHost(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}
