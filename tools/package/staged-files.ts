import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

export interface StagedFile {
  /** Relative to the staging directory. */
  readonly path: string;
  readonly bytes: number;
  readonly isLink: boolean;
}

/** Lists all files and symlinks in a directory tree, sorted by name. */
export function filesBelow(folder: string, prefix = ''): StagedFile[] {
  return readdirSync(join(folder, prefix))
    .toSorted()
    .flatMap((name) => {
      const path = prefix === '' ? name : `${prefix}/${name}`;
      const stat = lstatSync(join(folder, path));
      return stat.isDirectory()
        ? filesBelow(folder, path)
        : [{ path, bytes: stat.size, isLink: stat.isSymbolicLink() }];
    });
}

/** The components in the size report, by path prefix. */
const PARTS: readonly (readonly [string, string])[] = [
  ['Node', 'usr/lib/skep/bin/'],
  ['Node', 'usr/lib/skep/lib/'],
  ['PostgreSQL', 'usr/lib/skep/postgres/'],
  ['native packages', 'usr/lib/skep/node_modules/'],
  ['manager', 'usr/lib/skep/apps/manager/'],
  ['console', 'usr/lib/skep/apps/console/'],
  ['swarmd', 'usr/lib/skep/agent/'],
  ['swarm', 'usr/lib/skep/apps/cli/'],
  ['everything else', ''],
];

/** Returns one line per component, largest first. */
export function sizeLines(files: readonly StagedFile[]): string[] {
  const sizes = new Map<string, number>();
  for (const { path, bytes } of files) {
    const part = PARTS.find(([, start]) => path.startsWith(start))?.[0] ?? '';
    sizes.set(part, (sizes.get(part) ?? 0) + bytes);
  }
  return [...sizes]
    .toSorted(([, a], [, b]) => b - a)
    .map(([part, bytes]) => `${megabytes(bytes).padStart(9)}  ${part}`);
}

export function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(1)} MB`;
}
