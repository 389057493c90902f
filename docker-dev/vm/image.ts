import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { SwarmError } from '@skep/kernel';
import { bootstrapArguments, runLong, sourcesFor } from '@skep/machine-image';

import { must } from '../lab/command.ts';
import { imageFolder } from './cache.ts';
import { FILES, TEST_SYSTEM, recipeDigest } from './image-recipe.ts';

const BOOTSTRAP_MINUTES = 20;
const DISK_BYTES = 6 * 1024 ** 3;
const MINUTE_MS = 60_000;

export interface MachineImage {
  readonly root: string;
  readonly kernel: string;
  readonly initrd: string;
}

export interface BuildContext {
  /** Scratch directory on the same filesystem as the cache. */
  readonly scratch: string;
  readonly signal: AbortSignal;
  readonly log: (line: string) => void;
}

/** A disk image's contents and cache directory. */
export interface DiskPlan {
  readonly folder: string;
  /** Debian release. Default: Debian 12. */
  readonly release?: string;
  /** Returns the mmdebstrap arguments that create the root filesystem in `directory`. */
  readonly bootstrap: (directory: string, sources: readonly string[]) => readonly string[];
  /** Files that no package provides, by path. */
  readonly files: Readonly<Record<string, string>>;
}

/** Returns the image of the test VM, and builds it if needed. */
export function provideImage(context: BuildContext): Promise<MachineImage> {
  return provideDisk(
    {
      folder: imageFolder(recipeDigest()),
      bootstrap: (directory, sources) => bootstrapArguments(directory, sources, TEST_SYSTEM),
      files: FILES,
    },
    context,
  );
}

/** Returns a VM's disk, kernel and initrd. Builds them from Debian packages unless they are cached. */
export async function provideDisk(plan: DiskPlan, context: BuildContext): Promise<MachineImage> {
  const { folder } = plan;
  if (!existsSync(folder)) {
    await build(plan, context);
  }
  return { root: join(folder, 'root.img'), kernel: join(folder, 'vmlinuz'), initrd: join(folder, 'initrd') };
}

async function build(plan: DiskPlan, { scratch, signal, log }: BuildContext): Promise<void> {
  const files = join(scratch, 'rootfs');
  const staging = join(scratch, 'image');
  mkdirSync(staging);
  const targets = await must(['apt-get', 'indextargets', '--format', '$(REPO_URI) $(RELEASE) $(COMPONENT)']);
  const sources = sourcesFor(targets, plan.release);
  log(
    `building the disk image from ${sources.length === 0 ? "Debian's default mirror" : 'this host’s sources:'}`,
  );
  sources.forEach((line) => {
    log(`  ${line}`);
  });
  const timeoutMs = BOOTSTRAP_MINUTES * MINUTE_MS;
  const env = { ...process.env, TMPDIR: scratch };
  // mmdebstrap mounts /proc and /sys. A private mount namespace prevents these mounts from leaking.
  const namespace = ['unshare', '--mount', '--propagation', 'private'];
  await runLong({
    argv: [...namespace, 'mmdebstrap', ...plan.bootstrap(files, sources)],
    signal,
    timeoutMs,
    env,
  });
  for (const [path, content] of Object.entries(plan.files)) {
    mkdirSync(dirname(join(files, path)), { recursive: true });
    writeFileSync(join(files, path), content);
  }
  log('writing it');
  const root = join(staging, 'root.img');
  writeFileSync(root, '');
  truncateSync(root, DISK_BYTES);
  await runLong({
    argv: ['mke2fs', '-q', '-F', '-t', 'ext4', '-d', files, root],
    signal,
    timeoutMs,
    env: { ...env, PATH: `${process.env['PATH'] ?? ''}:/usr/sbin:/sbin` },
  });
  for (const name of ['vmlinuz', 'initrd']) {
    renameSync(join(files, 'boot', findByPrefix(join(files, 'boot'), name)), join(staging, name));
  }
  rmSync(files, { recursive: true, force: true });
  try {
    renameSync(staging, plan.folder);
  } catch (cause) {
    // A concurrent run may have built the same image first.
    if (!existsSync(plan.folder)) {
      throw cause;
    }
  }
}

function findByPrefix(directory: string, prefix: string): string {
  const [name] = readdirSync(directory).filter((each) => each.startsWith(prefix));
  if (name === undefined) {
    throw new SwarmError('internal', `Debian's kernel package installed no ${prefix} in ${directory}`);
  }
  return name;
}
