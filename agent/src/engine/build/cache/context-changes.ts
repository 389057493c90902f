import type { ListedFile } from '../../api/build-api.ts';

/** The version of each file in a copy of a context, by path. */
export type FileVersions = ReadonlyMap<string, string | undefined>;

export interface ContextChanges {
  readonly removed: readonly string[];
  readonly wanted: ReadonlySet<string>;
}

/** Compares the copy of a context with what the client has now. */
export function contextChanges(cached: FileVersions, listing: readonly ListedFile[]): ContextChanges {
  const listed = new Set(listing.map(({ path }) => path));
  const removed = [...cached.keys()].filter((path) => !listed.has(path));
  const isChanged = ({ path, version }: ListedFile): boolean =>
    version === undefined || cached.get(path) !== version;
  const isCurrent = removed.length === 0 && !listing.some(isChanged);
  // Replacing a file changes the time of its directory and separates it from its hard links.
  const wanted = isCurrent ? [] : listing.filter((file) => !file.hasContent || isChanged(file));
  return { removed, wanted: new Set(wanted.map(({ path }) => path)) };
}
