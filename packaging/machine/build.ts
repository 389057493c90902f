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

import { runLong } from './long-command.ts';
import { bootstrapArguments, sourcesFor } from './bootstrap.ts';
import { customizeScript, essentialScript, machineBootstrap, type MachineArchitecture } from './recipe.ts';

const GUEST_FILES = fileURLToPath(new URL('./rootfs', import.meta.url));
const MINUTE_MS = 60_000;
/** Room for the system; the machine's own disk is larger, and the file system grows at its first start. */
const DISK_BYTES = 3 * 1024 ** 3;

export interface MachineBuild {
  /** Skep's own package, which the machine has installed. */
  readonly deb: string;
  readonly version: string;
  readonly architecture: MachineArchitecture;
  /** An empty folder with room for 4 GB. */
  readonly scratch: string;
  readonly out: string;
  readonly isQuick: boolean;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/**
 * Makes the image that `swarm machine create` takes, of Debian's packages and Skep's own: a tar archive with kernel,
 * first stage, compressed disk, the command itself, and machine.json that says what it is. Needs root. Answers its path.
 */
export async function buildMachineImage(build: MachineBuild): Promise<string> {
  const { scratch, signal, say, version, architecture } = build;
  const tree = join(scratch, 'tree');
  const made = join(scratch, 'made');
  mkdirSync(made);
  const scripts = { essential: join(scratch, 'essential'), customize: join(scratch, 'customize') };
  writeFileSync(scripts.essential, essentialScript());
  writeFileSync(scripts.customize, customizeScript({ deb: build.deb, files: GUEST_FILES }));
  Object.values(scripts).forEach((path) => {
    chmodSync(path, 0o755);
  });
  const long = {
    signal,
    timeoutMs: 30 * MINUTE_MS,
    env: { ...process.env, TMPDIR: scratch, PATH: `${process.env['PATH'] ?? ''}:/usr/sbin:/sbin` },
  };
  say('installing Debian and Skep on the machine disk');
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
  // It mounts /proc and /sys below: in a mount namespace of its own they cannot stay.
  await runLong({
    ...long,
    argv: ['unshare', '--mount', '--propagation', 'private', 'mmdebstrap', ...bootstrap],
  });
  for (const name of ['vmlinuz', 'initrd']) {
    renameSync(join(tree, 'boot', onlyOne(join(tree, 'boot'), name)), join(made, name));
  }
  // Laptops of other systems have no package of Skep: they get the command from here.
  copyFileSync(join(tree, 'usr/lib/skep/apps/cli/dist/swarm.mjs'), join(made, 'swarm.mjs'));
  say('writing the disk image');
  const disk = join(made, 'disk.img');
  writeFileSync(disk, '');
  truncateSync(disk, DISK_BYTES);
  await runLong({ ...long, argv: ['mke2fs', '-q', '-F', '-t', 'ext4', '-m', '1', '-d', tree, disk] });
  rmSync(tree, { recursive: true, force: true });
  await runLong({ ...long, argv: ['zstd', '-q', '--rm', build.isQuick ? '-3' : '-15', disk] });
  writeFileSync(join(made, 'machine.json'), `${JSON.stringify({ version, architecture })}\n`);
  const target = join(build.out, `skep-machine_${version}_${architecture}.tar`);
  // What it is comes first, so that it can be read without the rest.
  const members = ['machine.json', 'swarm.mjs', 'vmlinuz', 'initrd', 'disk.img.zst'];
  await runLong({
    ...long,
    argv: ['tar', '-c', '--owner=0', '--group=0', '-f', target, '-C', made, ...members],
  });
  return target;
}

function onlyOne(directory: string, prefix: string): string {
  // Links to them have no version in their names.
  const [name] = readdirSync(directory).filter(
    (each) => each.startsWith(prefix) && /-\d.*-[a-z\d]+$/.test(each),
  );
  if (name === undefined) {
    throw new SwarmError('internal', `Debian's kernel package installed no ${prefix} in ${directory}`);
  }
  return name;
}
