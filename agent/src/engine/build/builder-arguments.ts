import type { BuildRequest, BuildResources } from '../api/build-api.ts';

export interface BuilderSetting {
  readonly dockerfile: string;
  readonly ignoreFile: string;
  readonly context: string;
  readonly policy: string;
  /** The file of the seccomp profile for RUN, or `unconfined`. */
  readonly seccomp: string;
  readonly runtimePath: string;
  readonly runtimeRoot: string;
  readonly cgroup: string;
  /** Of buildah 1.26 or later. */
  readonly isRecent: boolean;
  /** Directories by the names that the Dockerfile has for them. */
  readonly contexts: ReadonlyMap<string, string>;
  /** Socket of each ssh-agent by its id. */
  readonly sshSockets: ReadonlyMap<string, string>;
}

/** The command line of `buildah build` for a request. */
export function builderArguments(request: BuildRequest, setting: BuilderSetting): string[] {
  const pairs = (flag: string, values: Readonly<Record<string, string>> = {}): string[] =>
    // Clients send them in any order, and another one would be another image.
    Object.entries(values)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, value]) => `--${flag}=${name}=${value}`);
  return [
    'build',
    ...['--format=docker', '--layers', '--force-rm', '--pull-never'],
    ...(setting.isRecent ? ['--identity-label=false'] : []),
    // The network is the builder's own namespace: RUN shares it.
    ...['--isolation=oci', '--network=host', '--jobs=1'],
    `--signature-policy=${setting.policy}`,
    `--security-opt=seccomp=${setting.seccomp}`,
    `--runtime=${setting.runtimePath}`,
    `--runtime-flag=root=${setting.runtimeRoot}`,
    `--cgroup-parent=${setting.cgroup}`,
    `--ignorefile=${setting.ignoreFile}`,
    `--file=${setting.dockerfile}`,
    ...[...setting.contexts].map(([name, directory]) => `--build-context=${name}=${directory}`),
    ...[...setting.sshSockets].map(([id, socket]) => `--ssh=${id}=${socket}`),
    ...(request.noCache === true ? ['--no-cache'] : []),
    ...(request.target === undefined || request.target === '' ? [] : [`--target=${request.target}`]),
    ...(request.platform === undefined || request.platform === '' ? [] : [`--platform=${request.platform}`]),
    ...pairs('build-arg', request.buildArgs),
    ...pairs('label', request.labels),
    ...(request.extraHosts ?? []).map((entry) => `--add-host=${entry}`),
    ...resourceArguments(request.resources ?? {}),
    setting.context,
  ];
}

function resourceArguments(resources: BuildResources): string[] {
  const flags: readonly (readonly [string, number | string | undefined])[] = [
    ['memory', resources.memoryBytes],
    ['memory-swap', resources.memorySwapBytes],
    ['cpu-shares', resources.cpuShares],
    ['cpu-period', resources.cpuPeriodUs],
    ['cpu-quota', resources.cpuQuotaUs],
    ['cpuset-cpus', resources.cpusetCpus],
    ['cpuset-mems', resources.cpusetMems],
    ['shm-size', resources.shmBytes],
  ];
  return [
    ...flags.flatMap(([flag, value]) =>
      value === undefined || value === 0 || value === '' ? [] : [`--${flag}=${String(value)}`],
    ),
    ...(resources.ulimits ?? []).map(
      ({ name, soft, hard }) => `--ulimit=${name}=${String(soft)}:${String(hard)}`,
    ),
  ];
}

/** The configuration that gives RUN the lines of `/etc/hosts` of its network; without a path it has the host's. */
export function containersConf(hostsPath: string | undefined): string {
  const hosts =
    hostsPath === undefined ? '' : `[containers]\nbase_hosts_file = ${JSON.stringify(hostsPath)}\n`;
  return `${hosts}[engine]\ncgroup_manager = "cgroupfs"\n`;
}
