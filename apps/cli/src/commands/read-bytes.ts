import { readFileSync } from 'node:fs';

import { SwarmError, errorMessage } from '@skep/kernel';

/** Reads a file, or stdin for `-`. @throws SwarmError `not_found` if it cannot be read. */
export function readBytes(file: string): Buffer {
  try {
    return readFileSync(file === '-' ? 0 : file);
  } catch (error) {
    throw new SwarmError('not_found', `cannot read ${file}: ${errorMessage(error)}`, { cause: error });
  }
}

/** @throws SwarmError `invalid_argument` that names the flag. */
export function readFlagFile(flag: string, path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw new SwarmError('invalid_argument', `${flag}: ${errorMessage(error)}`);
  }
}

/** Like {@link readFlagFile}, without the final line break. */
export function readSecretFile(flag: string, path: string): string {
  return readFlagFile(flag, path).replace(/\r?\n$/, '');
}
