import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

/** Reads every file below a directory, by path, while a database server may be using it. */
export function readServerFiles(directory: string): ReadonlyMap<string, Buffer> {
  const paths = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  try {
    return new Map(paths.map((path) => [path, readFileSync(path)]));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') {
      throw error;
    }
    // A checkpoint deleted or renamed a listed file. A renamed file must still be read.
    return readServerFiles(directory);
  }
}
