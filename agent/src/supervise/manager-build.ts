import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { z } from 'zod';

import type { ProcessRecord } from './process-record.ts';

const Build = z.object({ version: z.string(), digest: z.string() });
const BuildRecord = Build.extend({ pid: z.int(), startTicks: z.string() });

/** What a manager was made of: its version, and a digest of its program, which tells two builds of one version apart. */
export type ManagerBuild = z.infer<typeof Build>;

/** Of the program as it is installed now. */
export function installedBuild(program: string, version: string): ManagerBuild {
  const folder = dirname(program);
  const hash = createHash('sha256');
  // What is missing is said by the manager's start.
  const names = existsSync(folder) ? readdirSync(folder).filter((each) => each.endsWith('.mjs')) : [];
  for (const name of names.sort()) {
    hash.update(`${name}\0`).update(readFileSync(join(folder, name)));
  }
  return { version, digest: hash.digest('hex').slice(0, 16) };
}

export function writeBuild(path: string, build: ManagerBuild, manager: ProcessRecord): void {
  writeFileSync(`${path}.new`, JSON.stringify({ ...build, ...manager }));
  renameSync(`${path}.new`, path);
}

/** Of the manager that runs; undefined when it was started by a swarmd that wrote none. */
export function readBuild(path: string, manager: ProcessRecord): ManagerBuild | undefined {
  try {
    const { pid, startTicks, ...build } = BuildRecord.parse(JSON.parse(readFileSync(path, 'utf8')));
    return pid === manager.pid && startTicks === manager.startTicks ? build : undefined;
  } catch {
    return undefined;
  }
}

/** The version that a node shows: swarmd's, and the manager's where it is another. */
export function shownVersion(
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
