import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { runChecked } from '@skep/io/process';
import { SwarmError } from '@skep/kernel';

import { bootstrapArguments, sourcesFor } from './bootstrap.ts';
import { runLong } from './long-command.ts';
import { customizeScript, essentialScript, machineBootstrap, type MachineArchitecture } from './recipe.ts';

const GUEST_FILES = fileURLToPath(new URL('./rootfs', import.meta.url));
const MINUTE_MS = 60_000;
/** Large enough for the system. The filesystem grows to the machine's disk size at first boot. */
const DISK_BYTES = 3 * 1024 ** 3;

export interface MachineBuild {
  /** Skep's package, which is installed in the image. */
  readonly deb: string;
  readonly version: string;
  readonly architecture: MachineArchitecture;
  /** An empty directory with 4 GB of free space. */
  readonly scratch: string;
  readonly out: string;
  readonly isQuick: boolean;
  readonly signal: AbortSignal;
  readonly log: (line: string) => void;
}

/**
 * Builds the image for `swarm machine create` from Debian's packages and Skep's, and returns its path. The image is a
 * tar archive with the kernel, the initrd, the compressed disk, the CLI and machine.json. Requires root.
 */
export async function buildMachineImage(build: MachineBuild): Promise<string> {
  const { scratch, signal, log, version, architecture } = build;
  const tree = join(scratch, 'tree');
  const staging = join(scratch, 'made');
  mkdirSync(staging);
  const scripts = { essential: join(scratch, 'essential'), customize: join(scratch, 'customize') };
  writeFileSync(scripts.essential, essentialScript());
  writeFileSync(scripts.customize, customizeScript({ deb: build.deb, files: GUEST_FILES }));
  Object.values(scripts).forEach((path) => {
    chmodSync(path, 0o755);
  });
  const runOptions = {
    signal,
    timeoutMs: 30 * MINUTE_MS,
    env: { ...process.env, TMPDIR: scratch, PATH: `${process.env['PATH'] ?? ''}:/usr/sbin:/sbin` },
  };
  log('installing Debian and Skep on the machine disk');
  const targets = await runChecked('apt-get', [
    'indextargets',
    '--format',
    '$(REPO_URI) $(RELEASE) $(COMPONENT)',
  ]);
  const bootstrap = bootstrapArguments(
    tree,
    sourcesFor(targets),
    machineBootstrap({ architecture, scripts }),
  );
  // mmdebstrap mounts /proc and /sys. A private mount namespace prevents these mounts from leaking.
  await runLong({
    ...runOptions,
    argv: ['unshare', '--mount', '--propagation', 'private', 'mmdebstrap', ...bootstrap],
  });
  for (const name of ['vmlinuz', 'initrd']) {
    renameSync(join(tree, 'boot', findVersionedFile(join(tree, 'boot'), name)), join(staging, name));
  }
  // Other operating systems have no Skep package, so they get the CLI from the image.
  copyFileSync(join(tree, 'usr/lib/skep/apps/cli/dist/swarm.mjs'), join(staging, 'swarm.mjs'));
  log('writing the disk image');
  const disk = join(staging, 'disk.img');
  writeFileSync(disk, '');
  truncateSync(disk, DISK_BYTES);
  await runLong({ ...runOptions, argv: ['mke2fs', '-q', '-F', '-t', 'ext4', '-m', '1', '-d', tree, disk] });
  rmSync(tree, { recursive: true, force: true });
  await runLong({ ...runOptions, argv: ['zstd', '-q', '--rm', build.isQuick ? '-3' : '-15', disk] });
  writeFileSync(join(staging, 'machine.json'), `${JSON.stringify({ version, architecture })}\n`);
  const target = join(build.out, `skep-machine_${version}_${architecture}.tar`);
  // The metadata comes first, so that it can be read without the rest.
  const members = ['machine.json', 'swarm.mjs', 'vmlinuz', 'initrd', 'disk.img.zst'];
  await runLong({
    ...runOptions,
    argv: ['tar', '-c', '--owner=0', '--group=0', '-f', target, '-C', staging, ...members],
  });
  return target;
}

function findVersionedFile(directory: string, prefix: string): string {
  // Skip the symlinks, whose names have no version.
  const [name] = readdirSync(directory).filter(
    (each) => each.startsWith(prefix) && /-\d.*-[a-z\d]+$/.test(each),
  );
  if (name === undefined) {
    throw new SwarmError('internal', `Debian's kernel package installed no ${prefix} in ${directory}`);
  }
  return name;
}
