import { createHash } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { z } from 'zod';

import { readDirectoryOrEmpty } from '../../process/optional-files.ts';
import type { ProcessRecord } from '../../process/process-record.ts';

const Build = z.object({ version: z.string(), digest: z.string() });
const BuildRecord = Build.extend({ pid: z.int(), startTicks: z.string() });

/** A manager's version, and a digest of its program that distinguishes builds of the same version. */
export type ManagerBuild = z.infer<typeof Build>;

export function installedBuild(program: string, version: string): ManagerBuild {
  const folder = dirname(program);
  const hash = createHash('sha256');
  // A missing program is reported when the manager starts.
  const names = readDirectoryOrEmpty(folder).filter((each) => each.endsWith('.mjs'));
  for (const name of names.sort()) {
    hash.update(`${name}\0`).update(readFileSync(join(folder, name)));
  }
  return { version, digest: hash.digest('hex').slice(0, 16) };
}

export function writeBuild(path: string, build: ManagerBuild, manager: ProcessRecord): void {
  writeFileSync(`${path}.new`, JSON.stringify({ ...build, ...manager }));
  renameSync(`${path}.new`, path);
}

/** Returns the build of a running manager, or undefined if it was not recorded. */
export function readBuild(path: string, manager: ProcessRecord): ManagerBuild | undefined {
  try {
    const { pid, startTicks, ...build } = BuildRecord.parse(JSON.parse(readFileSync(path, 'utf8')));
    return pid === manager.pid && startTicks === manager.startTicks ? build : undefined;
  } catch {
    return undefined;
  }
}

/** Returns swarmd's version, followed by the manager's if it differs. */
export function formatNodeVersion(
  version: string,
  manager: { readonly running: ManagerBuild | undefined; readonly isOutdated: boolean },
): string {
  if (!manager.isOutdated) {
    return version;
  }
  const { running } = manager;
  const other =
    running === undefined
      ? 'an older version'
      : running.version === version
        ? 'an older build'
        : running.version;
  return `${version} (manager: ${other})`;
}
