import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';

import type { ClientConfig } from 'pg';

import { SwarmError, defined, errorMessage } from '@skep/kernel';

const SSL_MODES = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'] as const;
type SslMode = (typeof SSL_MODES)[number];
const SESSION_KINDS = ['any', 'read-write', 'read-only', 'primary', 'standby', 'prefer-standby'] as const;
const TLS_VERSIONS = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'] as const;
const AUTH_METHODS = ['password', 'md5', 'scram-sha-256', 'gss', 'sspi', 'oauth', 'none'];

/** Parameters of node-postgres that are passed on. */
const DRIVER_TIMEOUTS = ['lock_timeout', 'idle_in_transaction_session_timeout'];

export interface ConnectionConfig extends ClientConfig {
  readonly enableChannelBinding?: boolean;
  /** `channel_binding=require`. */
  readonly requiresChannelBinding?: boolean;
  /** `require_auth`: the methods that the server may request. */
  readonly authMethods?: readonly string[];
  /** `target_session_attrs`. */
  readonly sessionKind?: (typeof SESSION_KINDS)[number];
}

type Parameters = ReadonlyMap<string, string>;

/**
 * Translates a connection URL into the attempts that libpq would make, in order: each host, with and without TLS as `sslmode`
 * allows. Error messages never contain the password.
 * @throws SwarmError `invalid_argument`.
 */
export function connectionAttempts(url: string): ConnectionConfig[] {
  const parameters = parseUrl(url);
  const mode = sslModeOf(parameters);
  const common = commonConfig(parameters);
  const list = (name: string): string[] => (parameters.get(name) ?? '').split(',');
  const [names, addresses, ports] = [list('host'), list('hostaddr'), list('port')];
  return (names.length >= addresses.length ? names : addresses).flatMap((_, at) => {
    const name = names[at] ?? '';
    const host = [addresses[at] ?? '', name].find((one) => one !== '') ?? 'localhost';
    const port = ports[ports.length === 1 ? 0 : at] ?? '';
    const target = { ...common, host, port: port === '' ? 5432 : integer('port', port) };
    if (mode === 'disable' || host.startsWith('/')) {
      return [{ ...target, ssl: false }];
    }
    const secure = { ...target, ...tlsConfig(parameters, mode, name) };
    const plain = { ...target, ssl: false };
    return mode === 'allow' ? [plain, secure] : mode === 'prefer' ? [secure, plain] : [secure];
  });
}

/** WHATWG `URL` rejects several hosts and an empty host, and reads `+` in the query as a space. */
export function parseUrl(url: string): Parameters {
  const match = /^[a-z]+:\/\/(?:([^:/?]*)(?::([^/]*))?@)?([^/?]*)(?:\/([^?]*))?(?:\?(.*))?$/is.exec(url);
  if (match === null) {
    throw invalid('expected postgresql://USER:PASSWORD@HOST:PORT/DATABASE');
  }
  const [, user = '', password = '', authority = '', dbname = '', query = ''] = match;
  const hosts = authority.split(',').map((one) => /^(?:\[(.*)\]|([^:]*))(?::(.*))?$/.exec(one) ?? []);
  const host = hosts.map(([, v6, name]) => v6 ?? name ?? '').join(',');
  const port = hosts.map(([, , , number]) => number ?? '').join(',');
  const pairs = query.split('&').map((pair) => /^([^=]*)=?(.*)$/s.exec(pair)?.slice(1) ?? []);
  const all = [...Object.entries({ user, password, host, port, dbname }), ...pairs];
  return new Map(
    all.flatMap(([name = '', value = '']) =>
      value === '' ? [] : [[name, decode(name === 'options' ? value.replaceAll('+', ' ') : value)] as const],
    ),
  );
}

/** A `%` that starts no escape is kept. */
function decode(text: string): string {
  return text.replace(/(?:%[\da-f]{2})+/gi, (run) => Buffer.from(run.replaceAll('%', ''), 'hex').toString());
}

function sslModeOf(parameters: Parameters): SslMode {
  const isSystem = parameters.get('sslrootcert') === 'system';
  // `ssl` and `no-verify` are node-postgres's own spellings; they keep their meaning.
  const bySsl: Readonly<Record<string, string>> = {
    true: 'verify-full',
    1: 'verify-full',
    'no-verify': 'no-verify',
    false: 'disable',
    0: 'disable',
  };
  const hasFiles = parameters.has('sslrootcert') || parameters.has('sslcert');
  const given =
    parameters.get('sslmode') ?? bySsl[parameters.get('ssl') ?? ''] ?? (hasFiles ? 'verify-full' : 'prefer');
  const mode = oneOf('sslmode', given === 'no-verify' ? 'require' : given, SSL_MODES);
  if (isSystem && mode !== 'verify-full') {
    throw invalid(`sslrootcert=system requires sslmode=verify-full, not ${mode}`);
  }
  if (
    parameters.get('sslnegotiation') === 'direct' &&
    SSL_MODES.indexOf(mode) < SSL_MODES.indexOf('require')
  ) {
    throw invalid('sslnegotiation=direct requires sslmode=require or stricter');
  }
  return mode;
}

function commonConfig(parameters: Parameters): ConnectionConfig {
  if (parameters.get('gssencmode') === 'require') {
    throw invalid('gssencmode=require is not supported; use sslmode');
  }
  const binding = choice(parameters, 'channel_binding', ['disable', 'prefer', 'require']) ?? 'prefer';
  const seconds = (name: string): number => integer(name, parameters.get(name) ?? '0') * 1000;
  const methods = parameters.get('require_auth');
  return defined<Record<string, unknown>>({
    user: parameters.get('user'),
    password: parameters.get('password'),
    database: parameters.get('dbname'),
    options: parameters.get('options'),
    application_name: parameters.get('application_name'),
    fallback_application_name: parameters.get('fallback_application_name') ?? 'skep',
    connectionTimeoutMillis: seconds('connect_timeout') === 0 ? undefined : seconds('connect_timeout'),
    keepAlive: parameters.get('keepalives') !== '0',
    keepAliveInitialDelayMillis: seconds('keepalives_idle'),
    enableChannelBinding: binding !== 'disable',
    requiresChannelBinding: binding === 'require',
    authMethods: methods === undefined ? undefined : authMethodsOf(methods),
    sessionKind: choice(parameters, 'target_session_attrs', SESSION_KINDS),
    ...Object.fromEntries(DRIVER_TIMEOUTS.map((name) => [name, parameters.get(name)])),
  });
}

function authMethodsOf(text: string): string[] {
  const names = text.split(',').map((name) => oneOf('require_auth', name.replace(/^!/, ''), AUTH_METHODS));
  return text.startsWith('!') ? AUTH_METHODS.filter((name) => !names.includes(name)) : names;
}

function tlsConfig(parameters: Parameters, mode: SslMode, hostName: string): ConnectionConfig {
  const file = (name: string): string | undefined => {
    const path = parameters.get(name);
    return path === undefined ? undefined : readParameterFile(name, path);
  };
  const ca = parameters.get('sslrootcert') === 'system' ? undefined : file('sslrootcert');
  if (mode === 'verify-ca' && ca === undefined) {
    // Anyone can get a certificate for some name from a public CA, so the name has to match as well.
    return tlsConfig(parameters, 'verify-full', hostName);
  }
  const isUnverified = [parameters.get('sslmode'), parameters.get('ssl')].includes('no-verify');
  const ssl: ConnectionOptions = defined<Record<string, unknown>>({
    ca,
    cert: file('sslcert'),
    key: file('sslkey'),
    crl: file('sslcrl'),
    passphrase: parameters.get('sslpassword'),
    minVersion: choice(parameters, 'ssl_min_protocol_version', TLS_VERSIONS),
    maxVersion: choice(parameters, 'ssl_max_protocol_version', TLS_VERSIONS),
    // With `hostaddr`, the certificate is checked against `host`.
    servername: hostName !== '' && isIP(hostName) === 0 ? hostName : undefined,
    rejectUnauthorized: mode === 'verify-full' || (ca !== undefined && !isUnverified),
    checkServerIdentity: mode === 'verify-full' ? undefined : () => undefined,
  });
  return defined<Record<string, unknown>>({
    ssl,
    sslnegotiation: choice(parameters, 'sslnegotiation', ['postgres', 'direct']),
  });
}

function readParameterFile(name: string, path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw invalid(`${name} must be readable by the manager's user: ${errorMessage(error)}`);
  }
}

function choice<T extends string>(
  parameters: Parameters,
  name: string,
  allowed: readonly T[],
): T | undefined {
  const value = parameters.get(name);
  return value === undefined ? undefined : oneOf(name, value, allowed);
}

function oneOf<T extends string>(name: string, value: string, allowed: readonly T[]): T {
  const found = allowed.find((one) => one === value);
  if (found === undefined) {
    throw invalid(`${name} must be one of ${allowed.join(', ')}`);
  }
  return found;
}

function integer(name: string, text: string): number {
  if (!/^\d{1,9}$/.test(text)) {
    throw invalid(`${name} must be a number; percent-encode special characters in the password`);
  }
  return Number(text);
}

function invalid(problem: string): SwarmError {
  return new SwarmError('invalid_argument', `invalid database-url: ${problem}`);
}
