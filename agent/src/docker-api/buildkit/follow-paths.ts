import { posix } from 'node:path';

/** Returns the paths that the client must send for these COPY and ADD sources. An empty list selects everything. */
export function followPaths(sources: readonly string[] | undefined): string[] {
  // `..` is resolved against the context root, so a path cannot escape it.
  const paths = (sources ?? ['.']).map((source) =>
    posix
      .join('/', source)
      .replace(/(?<=.)\/$/, '')
      .slice(1),
  );
  return paths.includes('') ? [] : [...new Set(paths)];
}
