import { defined, fail, ok, type Result } from '@skep/kernel';
import { MASKED_PATHS, READONLY_PATHS } from '@skep/model';
import type { IdMap, IdRange } from '@skep/oci';

import type { ContainerConfig, SecurityConfig } from '../api/container-config.ts';
import { tmpfsOptions } from '../api/tmpfs-options.ts';
import type { OciHooks, OciIdMapping, OciMount, OciProcess, OciSpec } from '../runtime/oci-types.ts';
import { defaultSeccomp, type SeccompSection } from '../runtime/seccomp-profile.ts';
import type { EffectiveConfig } from '../state/container-record.ts';
import { mergeEnvironment } from '../state/effective-config.ts';
import type { ResolvedUser } from '../state/user-lookup.ts';
import { chooseCapabilities } from './capabilities.ts';
import { buildResources, buildRlimits, type GrantedDevice, type ThrottledDisk } from './oci-resources.ts';
import { applicableRules } from './seccomp-conditions.ts';

const SHM_BYTES_DEFAULT = 64 * 1024 * 1024;

/** A new namespace, the host's, or an existing one to join by its setns(2) path. */
export type NamespaceChoice =
  | { readonly kind: 'private' }
  | { readonly kind: 'host' }
  | { readonly kind: 'path'; readonly path: string };

/** All inputs of an OCI spec, so that building it needs no I/O. */
export interface OciSpecInput {
  readonly config: ContainerConfig;
  readonly effective: Omit<EffectiveConfig, 'shown'>;
  readonly rootfsPath: string;
  readonly cgroupsPath: string;
  readonly user: ResolvedUser;
  readonly namespaces: {
    readonly network: NamespaceChoice;
    readonly pid: NamespaceChoice;
    readonly ipc: NamespaceChoice;
    readonly uts: NamespaceChoice;
    readonly cgroup: NamespaceChoice;
    readonly user: NamespaceChoice;
  };
  /** The ID mapping of the user namespace. Absent in the host's namespace. */
  readonly idMap?: IdMap;
  /** Bind mounts of volumes, host paths and the engine's files, in mount order. */
  readonly binds: readonly OciMount[];
  /** The host directory to mount on /dev/shm, or undefined for a private tmpfs. */
  readonly shmSource: string | undefined;
  readonly devices: readonly GrantedDevice[];
  readonly disks: readonly ThrottledDisk[];
  /** Path inside the container of the init program, or undefined. */
  readonly initPath: string | undefined;
  readonly availableCapabilities: readonly string[];
  /** swarmd's oom_score_adj, which its children would otherwise inherit. */
  readonly ownOomScoreAdj: number;
  /** Go's name: `amd64`. */
  readonly architecture: string;
  /** For the `minKernel` conditions of a custom seccomp profile. */
  readonly kernelRelease?: string;
  readonly seccompIsAvailable: boolean;
  readonly appArmorProfile?: string | undefined;
  readonly hooks?: OciHooks | undefined;
}

/** Builds a container's `config.json` with Docker's defaults. Pure. */
export function buildOciSpec(input: OciSpecInput): Result<OciSpec> {
  const { config, effective, namespaces } = input;
  const security = parseSecurityOptions(config.security ?? {});
  if (!security.ok) {
    return security;
  }
  const isPrivileged = config.security?.privileged ?? false;
  const process = buildProcess(input, security.value);
  const resources = buildResources({
    resources: config.resources ?? {},
    isPrivileged,
    devices: input.devices,
    disks: input.disks,
  });
  if (!process.ok) {
    return process;
  }
  if (!resources.ok) {
    return resources;
  }
  const seccomp = chooseSeccomp(input, security.value, process.value.capabilities?.bounding ?? []);
  return ok(
    defined<OciSpec>({
      ociVersion: '1.0.2',
      hostname: namespaces.uts.kind === 'host' ? undefined : effective.hostname,
      root: { path: input.rootfsPath, readonly: config.readOnlyRootfs ?? false },
      process: process.value,
      mounts: buildMounts(input),
      annotations: config.annotations,
      hooks: input.hooks,
      linux: defined<OciSpec['linux']>({
        cgroupsPath: input.cgroupsPath,
        namespaces: namespaceList(input),
        ...idMappings(input.idMap),
        resources: resources.value,
        sysctl: sysctls(input),
        rootfsPropagation: rootPropagation(input.binds),
        devices: input.devices.length === 0 ? undefined : input.devices.map(({ device }) => device),
        seccomp,
        ...hiddenPaths(config.security ?? {}, isPrivileged || security.value.systemPathsAreOpen),
      }),
    }),
  );
}

function idMappings(map: IdMap | undefined): Pick<OciSpec['linux'], 'uidMappings' | 'gidMappings'> {
  const render = (ranges: readonly IdRange[]): OciIdMapping[] =>
    ranges.map(({ containerId, hostId, size }) => ({ containerID: containerId, hostID: hostId, size }));
  return map === undefined ? {} : { uidMappings: render(map.uids), gidMappings: render(map.gids) };
}

function hiddenPaths(
  security: SecurityConfig,
  isOpen: boolean,
): Pick<OciSpec['linux'], 'maskedPaths' | 'readonlyPaths'> {
  return isOpen
    ? {}
    : {
        maskedPaths: security.maskedPaths ?? MASKED_PATHS,
        readonlyPaths: security.readonlyPaths ?? READONLY_PATHS,
      };
}

/** The parsed `--security-opt` values. */
export interface SecurityOptions {
  readonly noNewPrivileges: boolean;
  readonly systemPathsAreOpen: boolean;
  readonly seccomp: 'default' | 'unconfined' | SeccompSection;
  /** The profile name as given. Its existence is checked separately. */
  readonly appArmor: string | undefined;
}

/** Parses `--security-opt` values. SELinux labels are accepted and ignored. */
export function parseSecurityOptions(config: SecurityConfig): Result<SecurityOptions> {
  let noNewPrivileges = false;
  let systemPathsAreOpen = false;
  let seccomp: SecurityOptions['seccomp'] = 'default';
  let appArmor: string | undefined;
  for (const option of config.options ?? []) {
    const split = option.search(/[=:]/);
    const key = split === -1 ? option : option.slice(0, split);
    const value = split === -1 ? '' : option.slice(split + 1);
    if (key === 'no-new-privileges' && ['', 'true', 'false'].includes(value)) {
      noNewPrivileges = value !== 'false';
    } else if (key === 'systempaths' && value === 'unconfined') {
      systemPathsAreOpen = true;
    } else if (key === 'seccomp') {
      const parsed = parseSeccomp(value);
      if (!parsed.ok) {
        return parsed;
      }
      seccomp = parsed.value;
    } else if (key === 'apparmor') {
      appArmor = value;
    } else if (key !== 'label' && key !== 'writable-cgroups') {
      return fail('invalid_argument', `invalid --security-opt: ${JSON.stringify(option.slice(0, 60))}`);
    }
  }
  return ok({ noNewPrivileges, systemPathsAreOpen, seccomp, appArmor });
}

function parseSeccomp(value: string): Result<SecurityOptions['seccomp']> {
  if (value === 'unconfined') {
    return ok('unconfined');
  }
  if (value === '' || value === 'builtin') {
    return ok('default');
  }
  let profile: unknown;
  try {
    profile = JSON.parse(value);
  } catch (cause) {
    return fail('invalid_argument', 'opening seccomp profile failed: the profile is not valid JSON', {
      cause,
    });
  }
  if (typeof profile !== 'object' || profile === null || !('defaultAction' in profile)) {
    return fail('invalid_argument', 'the seccomp profile has no defaultAction');
  }
  const section = profile as Partial<SeccompSection> & {
    defaultAction: string;
    archMap?: { architecture: string; subArchitectures?: string[] }[];
  };
  // Docker's own profile files name architectures as a map.
  const mapped = (section.archMap ?? []).flatMap((entry) => [
    entry.architecture,
    ...(entry.subArchitectures ?? []),
  ]);
  return ok(
    defined({
      defaultAction: section.defaultAction,
      defaultErrnoRet: section.defaultErrnoRet,
      architectures: section.architectures ?? mapped,
      syscalls: section.syscalls ?? [],
    }),
  );
}

function chooseSeccomp(
  input: OciSpecInput,
  security: SecurityOptions,
  capabilities: readonly string[],
): SeccompSection | undefined {
  const isPrivileged = input.config.security?.privileged ?? false;
  if (!input.seccompIsAvailable || security.seccomp === 'unconfined') {
    return undefined;
  }
  if (security.seccomp !== 'default') {
    const { architecture, kernelRelease = '0.0' } = input;
    const syscalls = applicableRules(security.seccomp.syscalls, {
      capabilities,
      architecture,
      kernelRelease,
    });
    return { ...security.seccomp, syscalls };
  }
  return isPrivileged ? undefined : defaultSeccomp(input.architecture, capabilities);
}

function buildProcess(input: OciSpecInput, security: SecurityOptions): Result<OciProcess> {
  const { config, effective, user } = input;
  const requested: SecurityConfig = config.security ?? {};
  const capabilities = chooseCapabilities({
    add: requested.capAdd ?? [],
    drop: requested.capDrop ?? [],
    isPrivileged: requested.privileged ?? false,
    available: input.availableCapabilities,
  });
  if (!capabilities.ok) {
    return capabilities;
  }
  const limits = config.resources ?? {};
  const rlimits = buildRlimits(limits.ulimits ?? []);
  if (!rlimits.ok) {
    return rlimits;
  }
  const command = [...effective.entrypoint, ...effective.cmd];
  if (command.length === 0) {
    return fail('invalid_argument', 'no command specified');
  }
  const terminal = config.tty ?? false;
  return ok(
    defined<OciProcess>({
      terminal,
      ...consoleSizeOf(config),
      user: processUser(user),
      args: input.initPath === undefined ? command : [input.initPath, '--', ...command],
      env: processEnvironment(effective.env, {
        hostname: effective.hostname,
        home: user.home,
        tty: terminal,
      }),
      cwd: effective.workingDir === '' ? '/' : effective.workingDir,
      capabilities: {
        bounding: capabilities.value,
        effective: capabilities.value,
        permitted: capabilities.value,
      },
      rlimits: rlimits.value.length === 0 ? undefined : rlimits.value,
      noNewPrivileges: security.noNewPrivileges,
      apparmorProfile: input.appArmorProfile,
      oomScoreAdj: oomScoreAdjOf(limits.oomScoreAdj ?? 0, input.ownOomScoreAdj),
    }),
  );
}

function consoleSizeOf({ tty, consoleSize }: ContainerConfig): Pick<OciProcess, 'consoleSize'> {
  return tty === true && consoleSize !== undefined ? { consoleSize } : {};
}

/** A mount can propagate only as far as the container's root does. */
function rootPropagation(binds: readonly OciMount[]): string | undefined {
  const options = new Set(binds.flatMap((mount) => mount.options));
  if (options.has('shared') || options.has('rshared')) {
    return 'shared';
  }
  return options.has('slave') || options.has('rslave') ? 'rslave' : undefined;
}

function cgroupAccess({ options = [], privileged = false }: SecurityConfig = {}): string {
  const option = options.findLast((text) => text.startsWith('writable-cgroups'));
  const isWritable = option === undefined ? privileged : /^writable-cgroups([=:](1|t|true))?$/i.test(option);
  return isWritable ? 'rw' : 'ro';
}

/** runc before 1.2 ignores the spec's `domainname`, and a user namespace cannot write the sysctl. */
function domainSysctl({ config, namespaces, idMap }: OciSpecInput): Readonly<Record<string, string>> {
  return config.domainname && namespaces.uts.kind === 'private' && idMap === undefined
    ? { 'kernel.domainname': config.domainname }
    : {};
}

/** Omits the value unless it is needed, because some hosts forbid writing it. */
export function oomScoreAdjOf(requested: number, inherited: number): number | undefined {
  return requested === 0 && inherited >= 0 ? undefined : requested;
}

export function processUser(user: ResolvedUser): OciProcess['user'] {
  const { uid, gid } = user;
  // As in Docker, the primary group is also a supplementary one, so that a process cannot drop it to bypass a group's
  // deny permissions.
  return { uid, gid, additionalGids: [...new Set([gid, ...user.additionalGids])] };
}

/** Adds Docker's defaults for PATH, HOSTNAME, HOME and TERM, unless the image or the user sets them. */
export function processEnvironment(
  env: readonly string[],
  settings: { readonly hostname: string; readonly home: string; readonly tty: boolean },
): readonly string[] {
  const path = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
  const defaults = [path, `HOSTNAME=${settings.hostname}`, ...(settings.tty ? ['TERM=xterm'] : [])];
  const merged = mergeEnvironment(defaults, env);
  return merged.some((entry) => entry.startsWith('HOME=')) ? merged : [...merged, `HOME=${settings.home}`];
}

function buildMounts(input: OciSpecInput): OciMount[] {
  const { config } = input;
  const isPrivileged = config.security?.privileged ?? false;
  const writability = isPrivileged ? 'rw' : 'ro';
  const shmBytes = config.resources?.shmBytes ?? SHM_BYTES_DEFAULT;
  const sharesHostPid = input.namespaces.pid.kind === 'host';
  // Only the user namespace that owns an IPC namespace can mount mqueue. Message queues work without the mount.
  const hasQueues = input.idMap === undefined || input.namespaces.ipc.kind !== 'host';
  const defaults: OciMount[] = [
    { destination: '/proc', type: 'proc', source: 'proc', options: ['nosuid', 'noexec', 'nodev'] },
    {
      destination: '/dev',
      type: 'tmpfs',
      source: 'tmpfs',
      options: ['nosuid', 'strictatime', 'mode=755', 'size=65536k'],
    },
    {
      destination: '/dev/pts',
      type: 'devpts',
      source: 'devpts',
      options: ['nosuid', 'noexec', 'newinstance', 'ptmxmode=0666', 'mode=0620', 'gid=5'],
    },
    {
      destination: '/sys',
      type: 'sysfs',
      source: 'sysfs',
      options: ['nosuid', 'noexec', 'nodev', writability],
    },
    {
      destination: '/sys/fs/cgroup',
      type: 'cgroup',
      source: 'cgroup',
      options: ['nosuid', 'noexec', 'nodev', cgroupAccess(config.security)],
    },
    ...(hasQueues ? [MQUEUE_MOUNT] : []),
    ...(config.namespaces?.ipc === 'none' ? [] : [shmMount(input.shmSource, shmBytes)]),
  ];
  const custom = [...input.binds, ...tmpfsMounts(config)];
  const overridden = new Set(custom.map((mount) => mount.destination));
  return [
    ...defaults.filter((mount) => !overridden.has(mount.destination) || mount.destination === '/proc'),
    // Shallow targets first, so that none hides another.
    ...custom
      .filter((mount) => mount.destination !== '/proc' || sharesHostPid)
      .sort((a, b) => depth(a.destination) - depth(b.destination)),
  ];
}

const MQUEUE_MOUNT: OciMount = {
  destination: '/dev/mqueue',
  type: 'mqueue',
  source: 'mqueue',
  options: ['nosuid', 'noexec', 'nodev'],
};

function shmMount(source: string | undefined, bytes: number): OciMount {
  return source === undefined
    ? {
        destination: '/dev/shm',
        type: 'tmpfs',
        source: 'shm',
        options: ['nosuid', 'noexec', 'nodev', 'mode=1777', `size=${String(bytes)}`],
      }
    : { destination: '/dev/shm', type: 'bind', source, options: ['rbind', 'rprivate'] };
}

function depth(path: string): number {
  return path.split('/').filter((part) => part !== '').length;
}

function tmpfsMounts(config: ContainerConfig): OciMount[] {
  return (config.mounts ?? []).flatMap((mount) => {
    if (mount.type !== 'tmpfs') {
      return [];
    }
    return [{ destination: mount.target, type: 'tmpfs', source: 'tmpfs', options: tmpfsOptions(mount) }];
  });
}

function namespaceList(input: OciSpecInput): { type: string; path?: string }[] {
  const { network, pid, ipc, uts, cgroup, user } = input.namespaces;
  const choices: readonly (readonly [string, NamespaceChoice])[] = [
    ['mount', { kind: 'private' }],
    ['network', network],
    ['pid', pid],
    ['ipc', ipc],
    ['uts', uts],
    ['cgroup', cgroup],
    ['user', user],
  ];
  return choices.flatMap(([type, choice]) =>
    choice.kind === 'host' ? [] : [choice.kind === 'path' ? { type, path: choice.path } : { type }],
  );
}

/** As in Docker, lets unprivileged users ping and bind low ports in the container's network namespace. */
function sysctls(input: OciSpecInput): Readonly<Record<string, string>> | undefined {
  const { sysctls: given, mode = '' } = input.config.network ?? {};
  const explicit = { ...domainSysctl(input), ...given };
  if (input.namespaces.network.kind === 'host' || mode.startsWith('container:')) {
    return Object.keys(explicit).length === 0 ? undefined : explicit;
  }
  // The kernel requires a contiguous range of host GIDs, so only the first mapped range is used.
  const lastGroup = input.idMap === undefined ? 2_147_483_647 : (input.idMap.gids[0]?.size ?? 1) - 1;
  const pingGroupRange = `0 ${String(lastGroup)}`;
  return {
    'net.ipv4.ip_unprivileged_port_start': '0',
    'net.ipv4.ping_group_range': pingGroupRange,
    ...explicit,
  };
}
