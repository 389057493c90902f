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
