import { posix } from 'node:path';

/** What a client has to send for these sources of COPY and ADD; none: all it has. */
export function followPaths(sources: readonly string[] | undefined): string[] {
  // A path never leads out of the context: above it is its own root.
  const paths = (sources ?? ['.']).map((source) =>
    posix
      .join('/', source)
      .replace(/(?<=.)\/$/, '')
      .slice(1),
  );
  return paths.includes('') ? [] : [...new Set(paths)];
}
