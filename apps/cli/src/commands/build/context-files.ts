import { readdirSync } from 'node:fs';
import { join, posix } from 'node:path';

import { IgnorePatterns, ignoreLines } from '@skep/buildkit/patterns';
import { readTextIfPresent } from '@skep/io/fs';

/**
 * Lists the files and directories of a context that its ignore file does not exclude, so that the others never leave this
 * machine. The Dockerfile and the ignore files are always listed, because the builder reads them before it filters.
 */
export function listContextFiles(directory: string, dockerfile = 'Dockerfile'): string[] {
  const own = posix.normalize(dockerfile);
  const ignoreFiles = [`${own}.dockerignore`, '.dockerignore'];
  const [text = ''] = ignoreFiles.flatMap((name) => readTextIfPresent(join(directory, name)) ?? []);
  const patterns = new IgnorePatterns(ignoreLines(text));
  const required = [own, ...(own === 'Dockerfile' ? ['dockerfile'] : []), ...ignoreFiles];
  const walk = (parent: string): string[] =>
    readdirSync(join(directory, parent), { withFileTypes: true }).flatMap((entry) => {
      const path = posix.join(parent, entry.name);
      const isIncluded =
        !patterns.excludes(path) || required.some((name) => `${name}/`.startsWith(`${path}/`));
      const below = entry.isDirectory() && (isIncluded || patterns.hasExceptions) ? walk(path) : [];
      return isIncluded || below.length > 0 ? [path, ...below] : [];
    });
  return walk('');
}
