import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';

import type { Bootstrap } from './bootstrap.ts';

/** Kernel package by Debian architecture. The smaller cloud kernel does not support shared folders. */
const KERNELS = { amd64: 'linux-image-amd64', arm64: 'linux-image-arm64' } as const;

export type MachineArchitecture = keyof typeof KERNELS;

/** Includes Skep's recommended packages, so that builds and domains work. Its dependencies are installed with it. */
const PACKAGES: readonly string[] = [
  ...['systemd-sysv', 'udev', 'kmod', 'e2fsprogs', 'openssh-server', 'ca-certificates', 'zstd'],
  ...['bzip2', 'xz-utils', 'btrfs-progs'],
  ...['crun', 'conmon', 'nftables', 'iproute2', 'procps', 'apparmor', 'git', 'haproxy', 'wireguard-tools'],
];

/** Drivers that a QEMU guest may need. The others would take half of the disk. */
const DRIVERS: readonly string[] = [
  ...['virtio/*', 'block/virtio_blk.ko', 'block/loop.ko', 'char/virtio_console.ko', 'char/hw_random/*'],
  ...['firmware/qemu_fw_cfg.ko', 'acpi/button.ko', 'ptp/*', 'rtc/*', 'md/*', 'crypto/virtio/*'],
  ...[
    'net/virtio_net.ko',
    'net/net_failover.ko',
    'net/veth.ko',
    'net/vxlan/*',
    'net/macvlan.ko',
    'net/tap.ko',
  ],
  ...['net/ipvlan/*', 'net/tun.ko', 'net/dummy.ko', 'net/ifb.ko', 'net/wireguard/*', 'net/vrf.ko'],
];
const MODULES = '/lib/modules/*/kernel';
/** Unneeded modules that would take seconds to load under emulation. */
const EXCLUDED_MODULES: readonly string[] = [
  ...['sound', 'drivers', 'arch/x86/kvm', 'net/wireless', 'net/mac80211', 'net/bluetooth', 'net/rfkill'],
];

/** Debian's default sources, as shipped with apt. */
const SOURCES_EXAMPLE = '/usr/share/doc/apt/examples/sources.list';

/** Modules that the initrd needs to mount the root disk. */
const INITRD_MODULES: readonly string[] = [
  'virtio_pci',
  'virtio_mmio',
  'virtio_blk',
  'ext4',
  'crc32c_generic',
];

/**
 * Describes the machine's root filesystem for mmdebstrap. The `essential` hook runs before the kernel is installed, and
 * the `customize` hook runs last.
 */
export function machineBootstrap(image: {
  readonly architecture: MachineArchitecture;
  readonly scripts: { readonly essential: string; readonly customize: string };
}): Bootstrap {
  return {
    architecture: image.architecture,
    packages: [...PACKAGES, KERNELS[image.architecture]],
    options: [
      ...EXCLUDED_MODULES.map((path) => `--dpkgopt=path-exclude=${MODULES}/${path}/*`),
      ...DRIVERS.map((path) => `--dpkgopt=path-include=${MODULES}/drivers/${path}`),
      // Include the parent directories, because dpkg does not create them for a file.
      `--dpkgopt=path-include=${SOURCES_EXAMPLE.replace('/examples/sources.list', '*')}`,
      `--essential-hook=${image.scripts.essential}`,
      `--customize-hook=${image.scripts.customize}`,
    ],
  };
}

/**
 * Returns the hook that runs after the base system is installed in `$1`. It limits the initrd to the required modules.
 */
export function essentialScript(): string {
  return `#!/bin/sh
set -e
mkdir -p "$1/etc/initramfs-tools/conf.d" "$1/usr/share/initramfs-tools/modules.d"
echo MODULES=list > "$1/etc/initramfs-tools/conf.d/skep"
printf '%s\\n' ${INITRD_MODULES.join(' ')} > "$1/usr/share/initramfs-tools/modules.d/skep"
`;
}

/**
 * Returns the final hook. It installs Skep and the guest files, and removes what machines must not share, such as SSH
 * host keys.
 */
export function customizeScript(image: { readonly deb: string; readonly files: string }): string {
  return `#!/bin/sh
set -e
cp ${shellQuoteIfNeeded(image.deb)} "$1/skep.deb"
DEBIAN_FRONTEND=noninteractive chroot "$1" apt-get install --yes --no-install-recommends /skep.deb
rm "$1/skep.deb"
cp -R ${shellQuoteIfNeeded(image.files)}/. "$1/"
chroot "$1" systemctl enable systemd-networkd.service skep-machine.service skep-gate.service
chroot "$1" systemctl mask apt-daily.timer apt-daily-upgrade.timer e2scrub_all.timer e2scrub_reap.service
# swarmd starts its own HAProxy.
chroot "$1" systemctl disable haproxy.service
# The machine has no interactive console.
chroot "$1" systemctl mask getty-static.service getty@tty1.service serial-getty@ttyS0.service serial-getty@ttyAMA0.service
rm -f "$1"/etc/ssh/ssh_host_*
# An installed machine gets its updates from Debian itself, whatever source this host used.
rm -f "$1"/etc/apt/sources.list.d/*
sed -n 's/^\\(deb .* main\\) .*/\\1/p' "$1${SOURCES_EXAMPLE}" > "$1/etc/apt/sources.list"
`;
}
