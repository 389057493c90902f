import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import type { Architecture } from '../package/architecture.ts';

/** A pinned conda-forge package. */
export interface CondaPackage {
  readonly name: string;
  readonly version: string;
  readonly build: string;
  readonly license: string;
  /** Of the package archive. */
  readonly sha256: string;
}

export const lockPath = ({ debian }: Architecture): string =>
  fileURLToPath(new URL(`../../packaging/pins/postgres-${debian}.json`, import.meta.url));

/** @throws Error if the architecture has no lock file. */
export function readLock(architecture: Architecture): readonly CondaPackage[] {
  const path = lockPath(architecture);
  if (!existsSync(path)) {
    throw new Error(
      `PostgreSQL is not pinned for ${architecture.debian}: run npm run pin:postgres -- --arch ${architecture.debian}, and commit ${path}`,
    );
  }
  return JSON.parse(readFileSync(path, 'utf8')) as CondaPackage[];
}

export function majorVersion(packages: readonly CondaPackage[]): string {
  const major = packages.find(({ name }) => name === 'postgresql')?.version.split('.')[0];
  if (major === undefined) {
    throw new Error('the lock file does not list the package postgresql: run npm run pin:postgres');
  }
  return major;
}
