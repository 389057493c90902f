import { existsSync, readdirSync, readFileSync } from 'node:fs';

/** Returns an empty string if the file does not exist. */
export function readFileOrEmpty(path: string): string {
  return existsSync(path) ? readFileSync(path, 'utf8') : '';
}

/** Returns no names if the directory does not exist. */
export function readDirectoryOrEmpty(path: string): string[] {
  return existsSync(path) ? readdirSync(path) : [];
}
