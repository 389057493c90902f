import { formatBytes, formatDurationMs } from '@skep/kernel';

import { isMember, type HostFacts } from './host-facts.ts';
import type { PackageFile } from './package-file.ts';

/** Minimum free space for the installation, and for the first images and containers. */
const PROGRAM_BYTES = 500 * 1024 ** 2;
const DATA_BYTES = 1024 ** 3;
/** With more skew, certificates and tokens appear not yet valid or expired. */
const CLOCK_DIFFERENCE_S = 30;

/** The cluster and package that a host is checked against. */
export interface Wanted {
  /** Manager addresses, as `host:port`. */
  readonly managers: readonly string[];
  /** IDs of the existing nodes. */
  readonly nodeIds: ReadonlySet<string>;
  /** The package to install, if there is one. */
  readonly source: Pick<PackageFile, 'kind' | 'version' | 'machine'> | undefined;
  /** Command that starts swarmd on a host without systemd. */
  readonly start: string | undefined;
}

/** Whether the host is already a node of this cluster. */
export function isOurs(facts: HostFacts, { nodeIds }: Pick<Wanted, 'nodeIds'>): boolean {
  return isMember(facts) && nodeIds.has(facts.info?.nodeId ?? '');
}

/**
 * Whether the package must be installed. A cluster member is left to `swarm upgrade`, which handles its tasks safely.
 */
export function needsPackage(facts: HostFacts, wanted: Pick<Wanted, 'nodeIds' | 'source'>): boolean {
  if (facts.skep === undefined) {
    return true;
  }
  const version = wanted.source?.version;
  return version !== undefined && version !== facts.skep && !isMember(facts);
}

/** Returns every unmet requirement with its remedy. `nowS` is the local time. */
export function findObstacles(facts: HostFacts, wanted: Wanted, nowS: number): string[] {
  if (isOurs(facts, wanted)) {
    return [];
  }
  return [
    ...systemObstacles(facts, wanted),
    ...(needsPackage(facts, wanted) ? packageObstacles(facts, wanted) : []),
    ...swarmObstacles(facts, wanted),
    ...clockObstacles(facts.clockS, nowS),
  ];
}

function systemObstacles(facts: HostFacts, { start }: Wanted): string[] {
  const found: string[] = [];
  if (!facts.hasSystemd && start === undefined) {
    found.push('systemd is not running; specify the command that starts swarmd with --start-command');
  }
  if (!facts.hasOverlay) {
    found.push(
      `kernel ${facts.kernel} does not support overlayfs, which images require; install the distribution's standard kernel`,
    );
  }
  if (facts.dataBytes < DATA_BYTES) {
    found.push(tooFull('/var/lib', facts.dataBytes, DATA_BYTES));
  }
  return found;
}

function packageObstacles(facts: HostFacts, { source }: Wanted): string[] {
  if (source === undefined) {
    return [
      'Skep is not installed on the host, and there is no local installation to copy; specify a package with --package',
    ];
  }
  const found: string[] = [];
  if (source.machine !== undefined && source.machine !== facts.machine) {
    found.push(
      `the host is ${facts.machine}, but the package is for ${source.machine}; specify a matching package with --package`,
    );
  }
  if (source.kind === 'deb' && facts.installer !== 'apt-get') {
    found.push(`${facts.system} cannot install a .deb; specify the tarball (skep-*.tar.xz) with --package`);
  }
  if (facts.means !== undefined && facts.means !== source.kind) {
    const [there, other] = facts.means === 'deb' ? ['.deb', 'tarball'] : ['tarball', '.deb'];
    found.push(
      `Skep ${facts.skep ?? ''} was installed from a ${there}, which a ${other} cannot upgrade; specify a ${there} with --package, or uninstall Skep first`,
    );
  }
  if (facts.programBytes < PROGRAM_BYTES) {
    found.push(tooFull('/usr', facts.programBytes, PROGRAM_BYTES));
  }
  return found;
}

function tooFull(folder: string, free: number, needed: number): string {
  return `${folder} has ${formatBytes(free)} free, but ${formatBytes(needed)} is required; free up disk space`;
}

function swarmObstacles(facts: HostFacts, { managers }: Wanted): string[] {
  const found: string[] = [];
  if (isMember(facts)) {
    found.push(
      `the host is node ${facts.info?.nodeId ?? ''} of another cluster; run "swarm leave" on it first`,
    );
  }
  if (facts.isInDockerSwarm) {
    found.push(
      'Docker Swarm is active on the host and uses the same ports; run "docker swarm leave" on it first',
    );
  }
  if (facts.reached.length === 0) {
    found.push(
      `the host cannot reach any manager (${managers.join(', ')}); open the port in the firewalls on and between the hosts`,
    );
  }
  return found;
}

function clockObstacles(thereS: number, nowS: number): string[] {
  const difference = Math.abs(thereS - nowS);
  return difference <= CLOCK_DIFFERENCE_S
    ? []
    : [
        `the host's clock is ${formatDurationMs(difference * 1000)} ${thereS > nowS ? 'ahead of' : 'behind'} the local clock; ` +
          'synchronize the clocks, for example with "timedatectl set-ntp true"',
      ];
}
