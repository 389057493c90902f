import { createHash } from 'node:crypto';

import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import { bootstrapArguments } from '@skep/machine-image';

import { EMULATION_PARAMETERS } from '../vm/qemu-arguments.ts';

/** Debian 12 and 13. */
export type ServerRelease = 'bookworm' | 'trixie';

/** Packages of a fresh server. None of Skep's dependencies is included. */
const PACKAGES: readonly string[] = [
  ...['systemd-sysv', 'udev', 'kmod', 'linux-image-cloud-amd64', 'iproute2', 'procps'],
  ...['openssh-server', 'ca-certificates', 'ufw'],
];

/** Files that no package provides. The servers have no internet access, so there is no resolver. */
export const FILES: Readonly<Record<string, string>> = {
  'etc/hostname': 'server\n',
  'etc/hosts': '127.0.0.1 localhost\n',
  'etc/resolv.conf': '# no resolver\n',
  'etc/machine-id': '',
  'etc/apt/apt.conf.d/99-no-network': 'APT::Install-Recommends "false";\n',
};

export interface ServerRecipe {
  readonly release: ServerRelease;
  /** Hook that runs on the root filesystem after all packages are installed. */
  readonly customize: string;
}

export function serverArguments(
  { release, customize }: ServerRecipe,
  directory: string,
  sources: readonly string[],
): readonly string[] {
  const options = ['--skip=cleanup/apt', `--customize-hook=${customize}`];
  return bootstrapArguments(directory, sources, {
    release,
    architecture: 'amd64',
    packages: PACKAGES,
    options,
  });
}

/**
 * Returns the `customize` script, whose `$1` is the root filesystem. It only downloads the dependencies of `deb`, so
 * that the server can install them offline.
 */
export function customizeScript({ deb, key }: { readonly deb: string; readonly key: string }): string {
  return `#!/bin/sh
set -e
cp ${shellQuoteIfNeeded(deb)} "$1/skep.deb"
DEBIAN_FRONTEND=noninteractive chroot "$1" apt-get install --yes --no-install-recommends --download-only /skep.deb
rm "$1/skep.deb"
mkdir -p -m 700 "$1/root/.ssh"
cp ${shellQuoteIfNeeded(`${key}.pub`)} "$1/root/.ssh/authorized_keys"
chroot "$1" systemctl enable systemd-networkd.service systemd-network-generator.service ssh.service
chroot "$1" systemctl mask apt-daily.timer apt-daily-upgrade.timer systemd-networkd-wait-online.service \\
  getty-static.service getty@tty1.service serial-getty@ttyS0.service
`;
}

/** Returns the cache key of a disk. `dependencies` are those of Skep's package. */
export function serverDigest(release: ServerRelease, dependencies: string): string {
  const script = customizeScript({ deb: '', key: '' });
  const recipe = JSON.stringify([release, PACKAGES, FILES, script, dependencies]);
  return createHash('sha256').update(recipe).digest('hex').slice(0, 16);
}

export interface ServerMachine {
  readonly name: string;
  /** Last octet of the address, 1 to 200. */
  readonly number: number;
  readonly root: string;
  readonly kernel: string;
  readonly initrd: string;
  readonly bootLog: string;
  readonly memoryMib: number;
}

/** The servers' subnet. Its last address is the gateway, from which the tests connect. */
const PREFIX = '10.77.0';
export const GATEWAY_ADDRESS = `${PREFIX}.254`;
export const addressOf = (number: number): string => `${PREFIX}.${String(number)}`;
export const tapOf = (number: number): string => `server${String(number)}`;

/** Returns the arguments of qemu-system-x86_64: one disk in snapshot mode, one NIC, no display. */
export function serverQemu(server: ServerMachine, base: readonly string[]): readonly string[] {
  const { number } = server;
  const kernelLine = [
    'root=/dev/vda rw console=ttyS0 quiet panic=-1 net.ifnames=0',
    ...EMULATION_PARAMETERS,
    `systemd.hostname=${server.name}`,
    `ip=${addressOf(number)}::${GATEWAY_ADDRESS}:255.255.255.0:${server.name}:eth0:off`,
  ].join(' ');
  const mac = `52:54:00:77:00:${number.toString(16).padStart(2, '0')}`;
  return [
    ...base,
    // One vCPU each: overcommitted vCPUs would wait for each other.
    ...['-smp', '1', '-m', String(server.memoryMib), '-display', 'none'],
    ...['-serial', `file:${server.bootLog}`, '-device', 'virtio-rng-pci'],
    ...['-kernel', server.kernel, '-initrd', server.initrd, '-append', kernelLine],
    ...['-drive', `file=${server.root.replaceAll(',', ',,')},if=virtio,format=raw,snapshot=on,cache=unsafe`],
    ...['-netdev', `tap,id=lan,ifname=${tapOf(number)},script=no,downscript=no`],
    ...['-device', `virtio-net-pci,netdev=lan,mac=${mac}`],
  ];
}
