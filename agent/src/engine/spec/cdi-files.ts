import { readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { SwarmError, errorMessage } from '@skep/kernel';
import { parse } from 'yaml';

import { CdiFile } from './cdi.ts';

/** What a driver writes at boot goes before what an administrator has made, as the interface says. */
const FOLDERS: readonly string[] = ['/run/cdi', '/etc/cdi'];
const FILE_BYTES_MAX = 8 * 1024 * 1024;

/**
 * The devices that drivers of this host describe.
 * @throws SwarmError `failed_precondition` for a file that cannot be understood.
 */
export function readCdiFiles(folders: readonly string[] = FOLDERS): CdiFile[] {
  return folders.flatMap((folder) =>
    namesIn(folder).flatMap((name) => {
      const path = join(folder, name);
      try {
        return statSync(path).size > FILE_BYTES_MAX ? [] : [CdiFile.parse(parse(readFileSync(path, 'utf8')))];
      } catch (cause) {
        throw new SwarmError(
          'failed_precondition',
          `${path} is not a valid CDI specification: ${errorMessage(cause).slice(0, 200)}`,
          { cause },
        );
      }
    }),
  );
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder)
      .filter((name) => /\.(json|ya?ml)$/.test(name))
      .sort();
  } catch {
    return [];
  }
}
