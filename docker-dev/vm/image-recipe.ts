import { createHash } from 'node:crypto';

import { EXCLUDED_PATHS, RELEASE, type Bootstrap } from '@skep/machine-image';

/** An init with cgroup version 2, a small kernel, and every program that swarmd and its tests start. */
const PACKAGES: readonly string[] = [
  ...['systemd-sysv', 'udev', 'kmod', 'linux-image-cloud-amd64'],
  ...['crun', 'runc', 'conmon', 'nftables', 'iproute2', 'busybox-static', 'libseccomp2', 'libatomic1'],
  ...['apparmor', 'tini', 'git', 'socat', 'util-linux', 'mount', 'tar', 'procps'],
  ...['docker-registry', 'docker.io', 'skopeo', 'nfs-kernel-server', 'bzip2', 'xz-utils'],
];

/** Where the project is in the machine. */
export const PROJECT_ROOT = '/srv/skep';
/** Below {@link PROJECT_ROOT}: what the machine is to do, as a shell script. */
export const RUN_SCRIPT = '.vm/run';
/** The machine does its work and switches itself off, whatever comes of it. */
export const TARGET = 'skep-guest.target';
/** There once the work has asked for a reboot instead. */
export const REBOOTS = '/run/skep-guest-reboots';

/**
 * What the work says goes to a console that waits for its reader; a serial line would drop what comes too fast. The
 * project is unpacked once: after a reboot its programs may run already.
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
ExecStopPost=/bin/sh -c '[ -e ${REBOOTS} ] || systemctl --force poweroff'
`;

/** Files of the machine's disk that no package brings: path -> content. */
export const FILES: Readonly<Record<string, string>> = {
  'etc/hostname': 'skep-vm\n',
  'etc/hosts': '127.0.0.1 localhost skep-vm\n',
  [`${PROJECT_ROOT.slice(1)}/.keep`]: '',
  'etc/systemd/system/skep-guest.service': SERVICE,
  [`etc/systemd/system/${TARGET}`]: `[Unit]
Description=The tests of Skep
Requires=basic.target skep-guest.service
After=basic.target
`,
};

/** The root filesystem of the test machine. */
export const TEST_SYSTEM: Bootstrap = { architecture: 'amd64', packages: PACKAGES, options: [] };

/** Names a disk by what it is made of: another recipe makes another disk. */
export function recipeDigest(): string {
  const recipe = JSON.stringify([RELEASE, PACKAGES, FILES, EXCLUDED_PATHS]);
  return createHash('sha256').update(recipe).digest('hex').slice(0, 16);
}
