import { formatBytes, formatDurationMs } from '@skep/kernel';

import { isMember, type HostFacts } from './host-facts.ts';
import type { PackageFile } from './package-file.ts';

/** Minimum free space for the installation, and for the first images and containers. */
const PROGRAM_BYTES = 500 * 1024 ** 2;
const DATA_BYTES = 1024 ** 3;
/** With more skew, certificates and tokens appear not yet valid or expired. */
const CLOCK_SKEW_MAX_S = 30;

/** The cluster and package that a host is checked against. */
export interface HostRequirements {
  /** Manager addresses, as `host:port`. */
  readonly managers: readonly string[];
  readonly nodeIds: ReadonlySet<string>;
  /** The package to install, if there is one. */
  readonly source: Pick<PackageFile, 'kind' | 'version' | 'machine'> | undefined;
  /** Command that starts swarmd on a host without systemd. */
  readonly start: string | undefined;
}

export function isClusterNode(facts: HostFacts, { nodeIds }: Pick<HostRequirements, 'nodeIds'>): boolean {
  return isMember(facts) && nodeIds.has(facts.info?.nodeId ?? '');
}

/**
 * Whether the package must be installed. A cluster member is left to `swarm upgrade`, which handles its tasks safely.
 */
export function needsPackage(
  facts: HostFacts,
  requirements: Pick<HostRequirements, 'nodeIds' | 'source'>,
): boolean {
  if (facts.skep === undefined) {
    return true;
  }
  const version = requirements.source?.version;
  return version !== undefined && version !== facts.skep && !isMember(facts);
}

/** Returns every unmet requirement with its remedy. `nowS` is the local time. */
export function runPreflight(facts: HostFacts, requirements: HostRequirements, nowS: number): string[] {
  if (isClusterNode(facts, requirements)) {
    return [];
  }
  return [
    ...checkSystem(facts, requirements),
    ...(needsPackage(facts, requirements) ? checkPackage(facts, requirements) : []),
    ...checkCluster(facts, requirements),
    ...checkClock(facts.clockS, nowS),
  ];
}

function checkSystem(facts: HostFacts, { start }: HostRequirements): string[] {
  const problems: string[] = [];
  if (!facts.hasSystemd && start === undefined) {
    problems.push('systemd is not running; specify the command that starts swarmd with --start-command');
  }
  if (!facts.hasOverlay) {
    problems.push(
      `kernel ${facts.kernel} does not support overlayfs, which images require; install the distribution's standard kernel`,
    );
  }
  if (facts.dataBytes < DATA_BYTES) {
    problems.push(lowSpaceMessage('/var/lib', facts.dataBytes, DATA_BYTES));
  }
  return problems;
}

function checkPackage(facts: HostFacts, { source }: HostRequirements): string[] {
  if (source === undefined) {
    return [
      'Skep is not installed on the host, and there is no local installation to copy; specify a package with --package',
    ];
  }
  const problems: string[] = [];
  if (source.machine !== undefined && source.machine !== facts.machine) {
    problems.push(
      `the host is ${facts.machine}, but the package is for ${source.machine}; specify a matching package with --package`,
    );
  }
  if (source.kind === 'deb' && facts.installer !== 'apt-get') {
    problems.push(
      `${facts.system} cannot install a .deb; specify the tarball (skep-*.tar.xz) with --package`,
    );
  }
  if (facts.installMethod !== undefined && facts.installMethod !== source.kind) {
    const [installed, other] = facts.installMethod === 'deb' ? ['.deb', 'tarball'] : ['tarball', '.deb'];
    problems.push(
      `Skep ${facts.skep ?? ''} was installed from a ${installed}, which a ${other} cannot upgrade; specify a ${installed} with --package, or uninstall Skep first`,
    );
  }
  if (facts.programBytes < PROGRAM_BYTES) {
    problems.push(lowSpaceMessage('/usr', facts.programBytes, PROGRAM_BYTES));
  }
  return problems;
}

function lowSpaceMessage(folder: string, free: number, needed: number): string {
  return `${folder} has ${formatBytes(free)} free, but ${formatBytes(needed)} is required; free up disk space`;
}

function checkCluster(facts: HostFacts, { managers }: HostRequirements): string[] {
  const problems: string[] = [];
  if (isMember(facts)) {
    problems.push(
      `the host is node ${facts.info?.nodeId ?? ''} of another cluster; run "swarm leave" on it first`,
    );
  }
  if (facts.isInDockerSwarm) {
    problems.push(
      'Docker Swarm is active on the host and uses the same ports; run "docker swarm leave" on it first',
    );
  }
  if (facts.reachableManagers.length === 0) {
    problems.push(
      `the host cannot reach any manager (${managers.join(', ')}); open the port in the firewalls on and between the hosts`,
    );
  }
  return problems;
}

function checkClock(hostS: number, nowS: number): string[] {
  const skewS = Math.abs(hostS - nowS);
  return skewS <= CLOCK_SKEW_MAX_S
    ? []
    : [
        `the host's clock is ${formatDurationMs(skewS * 1000)} ${hostS > nowS ? 'ahead of' : 'behind'} the local clock; ` +
          'synchronize the clocks, for example with "timedatectl set-ntp true"',
      ];
}
