import { createHash } from 'node:crypto';

import { EXCLUDED_PATHS, RELEASE, type Bootstrap } from '@skep/machine-image';

/** An init system with cgroup v2, a small kernel, and every program that swarmd and its tests run. */
const PACKAGES: readonly string[] = [
  ...['systemd-sysv', 'udev', 'kmod', 'linux-image-cloud-amd64'],
  ...['crun', 'runc', 'conmon', 'nftables', 'iproute2', 'busybox-static', 'libseccomp2', 'libatomic1'],
  ...['apparmor', 'tini', 'git', 'socat', 'util-linux', 'mount', 'tar', 'procps'],
  ...['docker-registry', 'docker.io', 'skopeo', 'nfs-kernel-server', 'bzip2', 'xz-utils', 'haproxy'],
  ...['wireguard-tools', 'wireguard-go', 'tcpdump', 'rclone', 'fuse3', 'btrfs-progs', 'e2fsprogs'],
];

/** Path of the project in the guest. */
export const PROJECT_ROOT = '/srv/skep';
/** The script that the guest runs, relative to {@link PROJECT_ROOT}. */
export const RUN_SCRIPT = '.vm/run';
/** Boot target that runs the script and then powers off, even after a failure. */
export const TARGET = 'skep-guest.target';
/** Marker file. If it exists, the guest reboots instead of powering off. */
export const REBOOT_MARKER = '/run/skep-guest-reboots';

/**
 * Output goes to a virtio console, which has flow control. A serial port would drop output. The project is unpacked
 * only once, because its programs may already be running after a reboot.
 */
const SERVICE = `[Unit]
Description=Do what the second disk asks for
Requires=dev-hvc0.device
After=basic.target dev-hvc0.device

[Service]
Type=oneshot
TimeoutStartSec=infinity
StandardOutput=tty
StandardError=tty
TTYPath=/dev/hvc0
ExecStart=/bin/sh -c 'cd ${PROJECT_ROOT} && { [ -e ${RUN_SCRIPT} ] || tar -xf /dev/vdb; } && exec /bin/sh ${RUN_SCRIPT}'
ExecStopPost=/bin/sh -c '[ -e ${REBOOT_MARKER} ] || systemctl --force poweroff'
`;

/** Guest files that no package provides, by path. */
export const FILES: Readonly<Record<string, string>> = {
  'etc/hostname': 'skep-vm\n',
  'etc/hosts': '127.0.0.1 localhost skep-vm\n',
  [`${PROJECT_ROOT.slice(1)}/.keep`]: '',
  // On a busy host, the console device appears after the default of 90 s. Debian 12 has no kernel option for this.
  'etc/systemd/system.conf.d/timeouts.conf': '[Manager]\nDefaultDeviceTimeoutSec=1h\n',
  'etc/systemd/system/skep-guest.service': SERVICE,
  [`etc/systemd/system/${TARGET}`]: `[Unit]
Description=The tests of Skep
Requires=basic.target skep-guest.service
After=basic.target
`,
};

/** The root filesystem of the test machine. */
export const TEST_SYSTEM: Bootstrap = { architecture: 'amd64', packages: PACKAGES, options: [] };

/** Returns the cache key of the disk image, a hash of its recipe. */
export function recipeDigest(): string {
  const recipe = JSON.stringify([RELEASE, PACKAGES, FILES, EXCLUDED_PATHS]);
  return createHash('sha256').update(recipe).digest('hex').slice(0, 16);
}
