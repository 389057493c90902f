import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import type { Architecture } from '../package/architecture.ts';
import type { CondaProgram } from './programs.ts';

/** A pinned conda-forge package. */
export interface CondaPackage {
  readonly name: string;
  readonly version: string;
  readonly build: string;
  readonly license: string;
  /** Of the package archive. */
  readonly sha256: string;
}

export const lockPath = ({ id }: CondaProgram, { debian }: Architecture): string =>
  fileURLToPath(new URL(`../../packaging/pins/${id}-${debian}.json`, import.meta.url));

/** @throws Error if the architecture has no lock file. */
export function readLock(program: CondaProgram, architecture: Architecture): readonly CondaPackage[] {
  const path = lockPath(program, architecture);
  if (!existsSync(path)) {
    throw new Error(
      `${program.title} is not pinned for ${architecture.debian}: run npm run pin:${program.id} -- --arch ${architecture.debian}, and commit ${path}`,
    );
  }
  return JSON.parse(readFileSync(path, 'utf8')) as CondaPackage[];
}
