import { createHash } from 'node:crypto';

import type { Architecture } from './architecture.ts';
import { debianVersion } from './version.ts';

/**
 * Versions and alternatives hold on Debian 12 and 13, Ubuntu 22.04 and 24.04. The programs in the package are linked to
 * the C and C++ libraries of the oldest. Packages that every Debian has, such as tar and util-linux, are not named.
 */
const DEPENDS: readonly string[] = [
  'libc6 (>= 2.28)',
  'libgcc-s1',
  'libstdc++6 (>= 9)',
  'crun | runc',
  'conmon',
  'iproute2',
  'mount',
  'nftables (>= 1.0.2)',
  'passwd',
  'procps',
];

/** Only single features need these, such as AppArmor profiles, and stacks and builds from git. */
const RECOMMENDS: readonly string[] = [
  'apparmor',
  'ca-certificates',
  'git',
  'openssh-client',
  // For archives in these formats.
  'bzip2',
  'xz-utils',
];

export interface ControlFacts {
  readonly version: string;
  /** With an address: `Name <user@host>`. */
  readonly maintainer: string;
  readonly architecture: Architecture;
  /** Of the unpacked files. */
  readonly bytes: number;
}

/** The package's `control` file. */
export function controlFile({ version, maintainer, architecture, bytes }: ControlFacts): string {
  return [
    'Package: skep',
    `Version: ${debianVersion(version)}`,
    `Architecture: ${architecture.debian}`,
    `Maintainer: ${maintainer}`,
    `Installed-Size: ${String(Math.ceil(bytes / 1024))}`,
    `Depends: ${DEPENDS.join(', ')}`,
    `Recommends: ${RECOMMENDS.join(', ')}`,
    'Suggests: docker-cli | docker.io',
    'Section: admin',
    'Priority: optional',
    'Description: Docker-compatible container orchestrator with a web console',
    ' swarmd runs containers and joins hosts into a cluster, and swarm is its',
    ' command-line client. The Docker CLI and Docker Compose work unmodified.',
    ' .',
    ' The package includes the manager, the web console and the history database.',
    '',
  ].join('\n');
}

/** Files below /etc: dpkg keeps what the administrator changed in them. */
export function conffiles(paths: readonly string[]): string {
  return paths
    .filter((path) => path.startsWith('etc/'))
    .toSorted()
    .map((path) => `/${path}\n`)
    .join('');
}

/** One line of `md5sums`. */
export function md5Line(path: string, content: Buffer): string {
  return `${createHash('md5').update(content).digest('hex')}  ${path}\n`;
}
