import { readFileSync } from 'node:fs';

import { SwarmError, decodeText, errorMessage, unwrap } from '@skep/kernel';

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

/** Reads a text file and detects its encoding. @throws SwarmError that names the file. */
export function readText(file: string): string {
  return unwrap(decodeText(readBytes(file), file === '-' ? 'standard input' : file));
}

export function readFirstLine(file: string | undefined): string | undefined {
  return file === undefined ? undefined : (readText(file).split('\n')[0] ?? '').trim();
}
