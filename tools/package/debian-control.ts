import { createHash } from 'node:crypto';

import type { Architecture } from './architecture.ts';
import { debianVersion } from './version.ts';

/**
 * Valid on Debian 12 and 13 and on Ubuntu 22.04 and 24.04. The bundled programs are linked against the C and C++
 * libraries of the oldest. Essential packages, such as tar and util-linux, are omitted.
 */
const DEPENDS: readonly string[] = [
  // The first version that exports mknod, which swarmd binds at startup.
  'libc6 (>= 2.33)',
  'libgcc-s1',
  'libstdc++6 (>= 9)',
  'crun | runc',
  'conmon',
  'iproute2',
  'mount',
  'nftables (>= 1.0.2)',
  'passwd',
  'procps',
  // Clusters on public addresses encrypt by default, and some hosts install no recommended packages.
  'wireguard-tools',
];

/** Needed only by individual features, such as AppArmor profiles, and stacks and builds from git. */
const RECOMMENDS: readonly string[] = [
  'apparmor',
  // Replicated volumes. The purge of the package clears the immutable flag of their mount points with chattr.
  'btrfs-progs',
  'e2fsprogs',
  'ca-certificates',
  'git',
  // The ingress proxy. Debian's own service listens on no port, so it is not in the way.
  'haproxy',
  'openssh-client',
  // For archives in these formats.
  'bzip2',
  'xz-utils',
];

export interface ControlFields {
  readonly version: string;
  /** `Name <user@host>`. */
  readonly maintainer: string;
  readonly architecture: Architecture;
  /** Installed size. */
  readonly bytes: number;
}

/** The package's `control` file. */
export function controlFile({ version, maintainer, architecture, bytes }: ControlFields): string {
  return [
    'Package: skep',
    `Version: ${debianVersion(version)}`,
    `Architecture: ${architecture.debian}`,
    `Maintainer: ${maintainer}`,
    `Installed-Size: ${String(Math.ceil(bytes / 1024))}`,
    `Depends: ${DEPENDS.join(', ')}`,
    `Recommends: ${RECOMMENDS.join(', ')}`,
    'Suggests: docker-cli | docker.io, knot-dnsutils | bind9-dnsutils, lexicon, wireguard-go',
    // wireguard-tools recommends this, so apt would install Debian's real-time kernel on a host that runs another
    // vendor's. WireGuard is part of Linux since 5.6.
    'Provides: wireguard-modules (= 1.0.0)',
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

/** Lists the files under /etc, whose local changes dpkg preserves. */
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
