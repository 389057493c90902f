import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

import {
  SwarmError,
  VERSION,
  errorMessage,
  formatHostPort,
  hostOf,
  parseListenAddress,
  withPort,
  type HostPort,
} from '@skep/kernel';

/** The build ID shown to clients. The release build replaces it. */
export const BUILD = process.env['SKEP_BUILD'] ?? VERSION;

export interface ManagerConfig {
  readonly dataRoot: string;
  readonly runRoot: string;
  readonly hostname: string;
  /** The IP address at which other hosts reach this one. Updated when the address of the host changes. */
  advertiseIp: string;
  /** The advertised address with the manager port: `ip:2377`. */
  readonly advertiseAddr: string;
  /** host:port of the manager port, 2377. */
  readonly listenAddr: string;
  /** host:port of console and REST, 8377. */
  readonly apiAddr: string;
  /** Plain HTTP: only on loopback. */
  readonly isApiPlain: boolean;
  readonly consoleDir: string | undefined;
  readonly consolePrevDir: string | undefined;
  /** The local socket. Any process that can open it is an administrator. */
  readonly socketPath: string;
  readonly databaseUrl: string | undefined;
  readonly databaseMode: 'embedded' | 'external' | 'off';
  readonly postgresDir: string;
  readonly postgresRunDir: string;
  /**
   * `init` creates a cluster. `join` joins through the given managers. `run` restarts from the state on disk. `force`
   * does so as the only remaining manager. `restore` starts from a backup that arrives over the local socket.
   */
  readonly start:
    | { readonly mode: 'run' | 'force' | 'restore' }
    | { readonly mode: 'init' }
    | { readonly mode: 'join'; readonly managers: readonly string[] };
  readonly logLevel: string;
}

/** Parses a listen address. Port 0 selects an ephemeral port. @throws SwarmError `invalid_argument` naming the flag. */
export function listenAddress(flag: string, text: string): Required<HostPort> {
  const parsed = parseListenAddress(text);
  if (!parsed.ok) {
    throw new SwarmError('invalid_argument', `--${flag}: ${parsed.error.message}`);
  }
  return parsed.value;
}

/** Whether an address is reachable from this host only. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));
}

const OPTIONS = {
  'data-root': { type: 'string', default: '/var/lib/skep' },
  'run-root': { type: 'string', default: '/run/skep' },
  hostname: { type: 'string' },
  'advertise-addr': { type: 'string' },
  'listen-addr': { type: 'string', default: '0.0.0.0:2377' },
  'api-addr': { type: 'string', default: '0.0.0.0:8377' },
  'console-dir': { type: 'string' },
  'console-prev-dir': { type: 'string' },
  'database-url': { type: 'string' },
  'no-database': { type: 'boolean', default: false },
  bootstrap: { type: 'boolean', default: false },
  'force-new-cluster': { type: 'boolean', default: false },
  restore: { type: 'boolean', default: false },
  join: { type: 'string', multiple: true },
  'log-level': { type: 'string', default: 'info' },
} as const;

/** Parses the command line. @throws SwarmError `invalid_argument` naming the invalid flag. */
export function readConfig(args: readonly string[], env: NodeJS.ProcessEnv = process.env): ManagerConfig {
  const values = parseFlags(args);
  const advertise = readAdvertiseAddr(values['advertise-addr'], values['listen-addr']);
  const modes = [values.bootstrap, values.join !== undefined, values['force-new-cluster'], values.restore];
  if (modes.filter(Boolean).length > 1) {
    throw new SwarmError(
      'invalid_argument',
      '--bootstrap, --join, --force-new-cluster and --restore are mutually exclusive',
    );
  }
  listenAddress('listen-addr', values['listen-addr']);
  const api = listenAddress('api-addr', values['api-addr']);
  const databaseUrl = values['database-url'] ?? env['DATABASE_URL'];
  const runRoot = values['run-root'];
  return {
    dataRoot: values['data-root'],
    runRoot,
    hostname: values.hostname ?? hostname(),
    advertiseIp: advertise.ip,
    advertiseAddr: advertise.addr,
    listenAddr: values['listen-addr'],
    apiAddr: values['api-addr'],
    isApiPlain: isLoopback(api.host),
    consoleDir: values['console-dir'],
    consolePrevDir: values['console-prev-dir'],
    socketPath: join(runRoot, 'manager', 'manager.sock'),
    databaseUrl,
    databaseMode: values['no-database'] ? 'off' : databaseUrl === undefined ? 'embedded' : 'external',
    postgresDir: join(values['data-root'], 'postgres'),
    postgresRunDir: join(runRoot, 'manager', 'pg'),
    start: startMode(values),
    logLevel: values['log-level'],
  };
}

/** Accepts `10.0.0.1`, or `10.0.0.1:2377` if the port differs from the listen port. */
function readAdvertiseAddr(text = '', listenAddr: string): { ip: string; addr: string } {
  const ip = hostOf(text);
  if (isIP(ip) === 0) {
    throw new SwarmError(
      'invalid_argument',
      '--advertise-addr must be an IP address that other hosts can reach',
    );
  }
  return { ip, addr: withPort(text, listenAddress('listen-addr', listenAddr).port) };
}

function parseFlags(
  args: readonly string[],
): ReturnType<typeof parseArgs<{ options: typeof OPTIONS }>>['values'] {
  try {
    return parseArgs({ args: [...args], options: OPTIONS, strict: true }).values;
  } catch (error: unknown) {
    throw new SwarmError('invalid_argument', errorMessage(error));
  }
}

function startMode(values: ReturnType<typeof parseFlags>): ManagerConfig['start'] {
  if (values.bootstrap) {
    return { mode: 'init' };
  }
  if (values['force-new-cluster'] || values.restore) {
    return { mode: values.restore ? 'restore' : 'force' };
  }
  return values.join === undefined ? { mode: 'run' } : { mode: 'join', managers: values.join };
}

/** Returns the external URL of the console and the REST API. */
export function apiUrl(config: Pick<ManagerConfig, 'apiAddr' | 'advertiseIp' | 'isApiPlain'>): string {
  const { host, port } = listenAddress('api-addr', config.apiAddr);
  const shown = host === '0.0.0.0' || host === '::' ? config.advertiseIp : host;
  return `${config.isApiPlain ? 'http' : 'https'}://${formatHostPort(shown, port)}`;
}
