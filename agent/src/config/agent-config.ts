import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';

import { proxiesOf } from '@skep/io/proxy';
import { SwarmError, VERSION, defined } from '@skep/kernel';
import { DEFAULT_DOMAIN } from '@skep/oci';
import { NODE_FILE } from '@skep/wire';

import { readFlags } from './flags.ts';
import { MIRROR, bytesOf, durationOf, parsePairs, parseWatermarks } from './options.ts';
import type { RawSettings } from './raw-settings.ts';
import { describeSettings, mergeSettings, type FlagValues, type Settings } from './settings.ts';

/** Build shown to clients; the release build replaces it. */
export const PRODUCT_VERSION = process.env['SKEP_BUILD'] ?? VERSION;

/** The settings of one swarmd. All paths derive from the two roots. */
export type AgentConfig = Readonly<ReturnType<typeof configOf>>;

export type CommandLine =
  | { readonly kind: 'run'; readonly config: AgentConfig }
  | { readonly kind: 'help' }
  | { readonly kind: 'version' }
  /** The result of `--check-config`: all errors, or the effective settings. */
  | {
      readonly kind: 'check';
      readonly problems: readonly string[];
      readonly settings: string;
      readonly config: AgentConfig | undefined;
    };

function parseMirrors(texts: readonly string[]): Record<string, string[]> {
  const mirrors: Record<string, string[]> = {};
  for (const text of texts) {
    const [, domain = DEFAULT_DOMAIN, url = ''] = MIRROR.exec(text) ?? [];
    (mirrors[domain] ??= []).push(url);
  }
  return mirrors;
}

export function configFileOf(args: readonly string[]): string | undefined {
  const value = readFlags(args).settings.find(({ name }) => name === 'config')?.value;
  return typeof value === 'string' ? value : undefined;
}

/**
 * Builds the configuration from flags, the configuration file and the environment, in that order of precedence.
 * @throws SwarmError `invalid_argument` with one line for each invalid setting.
 */
export function readCommandLine(
  args: readonly string[],
  environment: Readonly<Record<string, string | undefined>> = {},
  file: RawSettings = { settings: [], problems: [] },
): CommandLine {
  const flags = readFlags(args);
  const hasFlag = (name: string): boolean => flags.settings.some((each) => each.name === name);
  if (flags.problems.length === 0 && hasFlag('help')) {
    return { kind: 'help' };
  }
  if (flags.problems.length === 0 && hasFlag('version')) {
    return { kind: 'version' };
  }
  const { values, problems, origins } = mergeSettings(flags, file);
  if (hasFlag('check-config')) {
    return {
      kind: 'check',
      problems,
      settings: values === undefined ? '' : describeSettings(values, origins),
      config: values === undefined ? undefined : configOf(values, origins, environment),
    };
  }
  if (values === undefined) {
    throw new SwarmError('invalid_argument', problems.join('\n'));
  }
  return { kind: 'run', config: configOf(values, origins, environment) };
}

function configOf(
  flags: FlagValues,
  origins: Settings['origins'],
  environment: Readonly<Record<string, string | undefined>>,
) {
  return {
    dataRoot: flags['data-root'],
    runRoot: flags['run-root'],
    hostname: flags.hostname ?? hostname(),
    advertiseAddr: flags['advertise-addr'],
    dataPathAddr: flags['data-path-addr'],
    listenAddr: flags['listen-addr'],
    apiAddr: flags['api-addr'],
    cgroupParent: flags['cgroup-parent'],
    /** Undefined selects the manager installed with swarmd. With `none`, this host can only be a worker. */
    managerBin: flags['manager-bin'],
    managerUser: flags['manager-user'],
    /** Undefined selects the console installed with swarmd. `none` disables it. */
    consoleDir: flags['console-dir'],
    databaseUrl: flags['database-url'],
    hasDatabase: flags['no-database'] !== true,
    socketGroup: flags['socket-group'],
    /** Additional path for the Docker API socket. `auto` selects Docker's default path unless Docker is installed. */
    dockerSocketLink: flags['docker-socket'],
    insecureRegistries: flags['insecure-registry'],
    /** Mirror URLs by registry domain, in the order in which they are tried. */
    registryMirrors: parseMirrors(flags['registry-mirror']),
    registryCertificates: flags['registry-certs'],
    pluginDirectories: flags['plugin-dir'],
    /** Proxies for registry requests. */
    proxies: proxiesOf(
      environment,
      defined({ http: flags['http-proxy'], https: flags['https-proxy'], none: flags['no-proxy'] }),
    ),
    dns: flags.dns,
    metadataAddresses: flags['metadata-address'],
    labels: parsePairs(flags.label),
    parallelStarts: flags['parallel-starts'],
    /** The disk usage in percent at which garbage collection starts and stops, and its maximum age. 0 disables each. */
    imageGc: { ...parseWatermarks(flags['image-gc']), maxAgeMs: durationOf(flags['image-gc-age']) },
    buildCacheBytesMax: bytesOf(flags['build-cache-size']),
    /** Port that serves images to other nodes. 0 disables it. */
    imagePort: flags['image-port'],
    /** UDP port for encrypted overlay networks. 0 disables them on this node. */
    wireguardPort: flags['wireguard-port'],
    /** Init and join replace a default port that is in use, but not one that the user has set. */
    explicitPorts: { manager: origins.has('listen-addr'), image: origins.has('image-port') },
    /** Total bandwidth for serving images. 0 is unlimited. */
    imageBytesPerSecond: bytesOf(flags['image-rate']),
    /** User whose subordinate IDs containers use. Undefined disables user namespaces. */
    usernsRemap: flags['userns-remap'],
    /** Program that installs packages during a cluster upgrade, instead of apt or install.sh. */
    upgradeCommand: flags['upgrade-command'],
    /** The default log driver of containers, and its default options. Undefined if the settings change neither. */
    logging:
      flags['log-driver'] === 'json-file' && flags['log-opt'].length === 0
        ? undefined
        : { driver: flags['log-driver'], options: parsePairs(flags['log-opt']) },
    logLevel: flags['log-level'],
  };
}

/** The options of the engine that come from the settings. */
export function engineSettings(config: AgentConfig) {
  return {
    dataRoot: config.dataRoot,
    runRoot: config.runRoot,
    cgroupParent: config.cgroupParent,
    apiSocket: agentPaths(config).dockerSocket,
    registries: {
      insecureRegistries: config.insecureRegistries,
      mirrors: config.registryMirrors,
      certificateDirectory: config.registryCertificates,
      proxies: config.proxies,
    },
    pluginDirectories: config.pluginDirectories,
    imageGc: config.imageGc,
    buildCacheBytesMax: config.buildCacheBytesMax,
    isSwarmMember: () => existsSync(join(agentPaths(config).nodeDir, NODE_FILE.state)),
    logging: config.logging,
  };
}

/** Files and directories of one swarmd. */
export function agentPaths(config: Pick<AgentConfig, 'dataRoot' | 'runRoot'>) {
  const { dataRoot, runRoot } = config;
  return {
    nodeDir: join(dataRoot, 'node'),
    raftDir: join(dataRoot, 'raft'),
    auditSpool: join(dataRoot, 'worker', 'audit.db'),
    workerDatabase: join(dataRoot, 'worker', 'worker.db'),
    logDir: join(dataRoot, 'log'),
    pidFile: join(runRoot, 'swarmd.pid'),
    apiSocket: join(runRoot, 'skep.sock'),
    dockerSocket: join(runRoot, 'docker.sock'),
    managerRunDir: join(runRoot, 'manager'),
    managerSocket: join(runRoot, 'manager', 'manager.sock'),
    proxyRunDir: join(runRoot, 'proxy'),
    floatingIpRunDir: join(runRoot, 'floating-ip'),
    upgradeDir: join(dataRoot, 'upgrade'),
  };
}
