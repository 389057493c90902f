import { existsSync, mkdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { runLong } from '@skep/machine-image';

import { guestScript, type GuestOptions } from './guest-script.ts';
import { RUN_SCRIPT } from './image-recipe.ts';
import { foldersNeededBy, type LockedPackage } from './project-files.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** Root packages of the guest: the agent, the manager and the test runner. Their dependencies are added. */
const PACKAGES: readonly string[] = ['agent', 'apps/manager', 'node_modules/vitest', 'node_modules/vite'];
const SINGLE_FILES: readonly string[] = [
  'package.json',
  'packaging',
  'postgres',
  'prisma',
  'tsconfig.base.json',
  'vitest.itest.config.ts',
  'node_modules/node/bin/node',
];
const TIMEOUT_MS = 5 * 60_000;
/** The size of a raw disk is a multiple of the sector size. */
const SECTOR_BYTES = 512;

/** Writes the project and the guest script as a tar archive that serves as a raw disk. Returns its path. */
export async function createProjectDisk(options: {
  readonly scratch: string;
  readonly signal: AbortSignal;
  readonly guest: GuestOptions;
}): Promise<string> {
  const lock = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')) as {
    readonly packages: Readonly<Record<string, LockedPackage>>;
  };
  const folders = foldersNeededBy(lock.packages, PACKAGES).filter((path) => existsSync(join(ROOT, path)));
  const added = join(options.scratch, 'added');
  mkdirSync(dirname(join(added, RUN_SCRIPT)), { recursive: true });
  writeFileSync(join(added, RUN_SCRIPT), guestScript(options.guest));
  const disk = join(options.scratch, 'project.img');
  const names = [...folders, ...SINGLE_FILES].join('\n');
  // A package nested in another's node_modules is also listed under its own name.
  await runLong({
    argv: ['tar', '-c', '-f', disk, '-C', ROOT, '--files-from=-', '-C', added, dirname(RUN_SCRIPT)],
    signal: options.signal,
    timeoutMs: TIMEOUT_MS,
    input: names,
  });
  truncateSync(disk, Math.ceil(statSync(disk).size / SECTOR_BYTES) * SECTOR_BYTES);
  return disk;
}
