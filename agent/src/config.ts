import { hostname } from 'node:os';
import { join } from 'node:path';

import { proxiesOf, type ProxySettings } from '@skep/io/proxy';
import { SwarmError, VERSION, defined } from '@skep/kernel';
import { DEFAULT_DOMAIN } from '@skep/oci';

import { readFlags } from './config/flags.ts';
import type { GivenSettings } from './config/given.ts';
import { MIRROR, bytesOf, parseWatermarks } from './config/options.ts';
import { describeSettings, joinSettings, type FlagValues } from './config/settings.ts';

/** Build shown to clients; the release build replaces it. */
export const PRODUCT_VERSION = process.env['SKEP_BUILD'] ?? VERSION;

/** The settings of one swarmd. All paths derive from the two roots. */
export interface AgentConfig {
  readonly dataRoot: string;
  readonly runRoot: string;
  readonly hostname: string;
  readonly advertiseAddr: string | undefined;
  readonly dataPathAddr: string | undefined;
  readonly listenAddr: string;
  readonly apiAddr: string;
  readonly cgroupParent: string;
  /** Undefined: the one beside swarmd; `none`: this host can only be a worker. */
  readonly managerBin: string | undefined;
  readonly managerUser: string | undefined;
  /** Undefined: the one beside swarmd, `none`: no console. */
  readonly consoleDir: string | undefined;
  readonly databaseUrl: string | undefined;
  readonly hasDatabase: boolean;
  readonly socketGroup: string | undefined;
  /** A second path of the Docker API's socket; `auto`: the usual one where no Docker is installed. */
  readonly dockerSocketLink: string | undefined;
  readonly insecureRegistries: readonly string[];
  /** Registry domain -> URLs that are asked first, in order. */
  readonly registryMirrors: Readonly<Record<string, readonly string[]>>;
  readonly registryCertificates: string;
  /** On the way to registries. */
  readonly proxies: ProxySettings;
  readonly dns: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly parallelStarts: number;
  /** Use of the data root's disk, in percent, at which images begin and cease to be removed; 0: never. */
  readonly imageGc: { readonly highPercent: number; readonly lowPercent: number };
  /** Where other nodes get the images of this one; 0: nowhere. */
  readonly imagePort: number;
  /** Of all of them together; 0: no limit. */
  readonly imageBytesPerSecond: number;
  /** Whose subordinate ids containers get; undefined: they share the host's users. */
  readonly usernsRemap: string | undefined;
  /** Installs packages in an upgrade of the cluster, in place of the host's own means. */
  readonly upgradeCommand: string | undefined;
  readonly logLevel: 'debug' | 'info' | 'warn' | 'error';
}

export type CommandLine =
  | { readonly kind: 'run'; readonly config: AgentConfig }
  | { readonly kind: 'help' }
  | { readonly kind: 'version' }
  /** What `--check-config` says: all that is wrong, or the settings in effect. */
  | {
      readonly kind: 'check';
      readonly problems: readonly string[];
      readonly settings: string;
      readonly config: AgentConfig | undefined;
    };

function parseLabels(pairs: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    pairs.map((pair) => {
      const equals = pair.indexOf('=');
      return [pair.slice(0, equals), pair.slice(equals + 1)];
    }),
  );
}

function parseMirrors(texts: readonly string[]): Record<string, string[]> {
  const mirrors: Record<string, string[]> = {};
  for (const text of texts) {
    const [, domain = DEFAULT_DOMAIN, url = ''] = MIRROR.exec(text) ?? [];
    (mirrors[domain] ??= []).push(url);
  }
  return mirrors;
}

/** The file that `--config` names. */
export function configFileOf(args: readonly string[]): string | undefined {
  const value = readFlags(args).settings.find(({ name }) => name === 'config')?.value;
  return typeof value === 'string' ? value : undefined;
}

/**
 * Reads the command line, the settings of the configuration file below it, and from the environment what the host sets
 * for all programs.
 * @throws SwarmError `invalid_argument` with a line for each setting that is wrong.
 */
export function readCommandLine(
  args: readonly string[],
  environment: Readonly<Record<string, string | undefined>> = {},
  file: GivenSettings = { settings: [], problems: [] },
): CommandLine {
  const given = readFlags(args);
  const asksFor = (name: string): boolean => given.settings.some((each) => each.name === name);
  if (given.problems.length === 0 && asksFor('help')) {
    return { kind: 'help' };
  }
  if (given.problems.length === 0 && asksFor('version')) {
    return { kind: 'version' };
  }
  const { values, problems, origins } = joinSettings(given, file);
  if (asksFor('check-config')) {
    return {
      kind: 'check',
      problems,
      settings: values === undefined ? '' : describeSettings(values, origins),
      config: values === undefined ? undefined : configOf(values, environment),
    };
  }
  if (values === undefined) {
    throw new SwarmError('invalid_argument', problems.join('\n'));
  }
  return { kind: 'run', config: configOf(values, environment) };
}

function configOf(flags: FlagValues, environment: Readonly<Record<string, string | undefined>>): AgentConfig {
  return {
    dataRoot: flags['data-root'],
    runRoot: flags['run-root'],
    hostname: flags.hostname ?? hostname(),
    advertiseAddr: flags['advertise-addr'],
    dataPathAddr: flags['data-path-addr'],
    listenAddr: flags['listen-addr'],
    apiAddr: flags['api-addr'],
    cgroupParent: flags['cgroup-parent'],
    managerBin: flags['manager-bin'],
    managerUser: flags['manager-user'],
    consoleDir: flags['console-dir'],
    databaseUrl: flags['database-url'],
    hasDatabase: flags['no-database'] !== true,
    socketGroup: flags['socket-group'],
    dockerSocketLink: flags['docker-socket'],
    insecureRegistries: flags['insecure-registry'],
    registryMirrors: parseMirrors(flags['registry-mirror']),
    registryCertificates: flags['registry-certs'],
    proxies: proxiesOf(
      environment,
      defined({ http: flags['http-proxy'], https: flags['https-proxy'], none: flags['no-proxy'] }),
    ),
    dns: flags.dns,
    labels: parseLabels(flags.label),
    parallelStarts: flags['parallel-starts'],
    imageGc: parseWatermarks(flags['image-gc']),
    imagePort: flags['image-port'],
    imageBytesPerSecond: bytesOf(flags['image-rate']),
    usernsRemap: flags['userns-remap'],
    upgradeCommand: flags['upgrade-command'],
    logLevel: flags['log-level'],
  };
}

/** Files and folders of one swarmd. */
export interface AgentPaths {
  readonly nodeDir: string;
  readonly raftDir: string;
  readonly postgresDir: string;
  readonly workerDatabase: string;
  readonly logDir: string;
  readonly pidFile: string;
  readonly apiSocket: string;
  readonly dockerSocket: string;
  readonly managerRunDir: string;
  readonly managerSocket: string;
  readonly managerPidFile: string;
  readonly upgradeDir: string;
}

export function agentPaths(config: Pick<AgentConfig, 'dataRoot' | 'runRoot'>): AgentPaths {
  const { dataRoot, runRoot } = config;
  return {
    nodeDir: join(dataRoot, 'node'),
    raftDir: join(dataRoot, 'raft'),
    postgresDir: join(dataRoot, 'postgres'),
    workerDatabase: join(dataRoot, 'worker', 'worker.db'),
    logDir: join(dataRoot, 'log'),
    pidFile: join(runRoot, 'swarmd.pid'),
    apiSocket: join(runRoot, 'skep.sock'),
    dockerSocket: join(runRoot, 'docker.sock'),
    managerRunDir: join(runRoot, 'manager'),
    managerSocket: join(runRoot, 'manager', 'manager.sock'),
    managerPidFile: join(runRoot, 'manager', 'manager.pid'),
    upgradeDir: join(dataRoot, 'upgrade'),
  };
}
