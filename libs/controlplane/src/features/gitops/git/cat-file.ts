export type GitEntry =
  | { readonly type: 'file'; readonly size: number; readonly data: Uint8Array }
  | { readonly type: 'folder' };

/**
 * Parses the output of `git cat-file --batch --follow-symlinks`, which has one record per path. Missing paths are
 * omitted. The output of `--batch-check` is the same without the data.
 */
export function parseBatch(
  output: Buffer,
  paths: readonly string[],
  { hasData = true }: { readonly hasData?: boolean } = {},
): Map<string, GitEntry> {
  const found = new Map<string, GitEntry>();
  let offset = 0;
  for (const path of paths) {
    const end = output.indexOf(0x0a, offset);
    if (end === -1) {
      break;
    }
    const head = output.subarray(offset, end).toString('utf8');
    offset = end + 1;
    const object = /^[0-9a-f]{40,64} (blob|tree|commit) (\d+)$/.exec(head);
    const unresolved = /^(?:symlink|dangling|loop|notdir) (\d+)$/.exec(head);
    const size = Number(object?.[2] ?? unresolved?.[1] ?? -1);
    if (size === -1) {
      // `<name> missing` has no body.
      continue;
    }
    const length = hasData || unresolved !== null ? size : -1;
    const data = new Uint8Array(output.subarray(offset, offset + Math.max(0, length)));
    offset += length + 1;
    if (object?.[1] === 'blob') {
      found.set(path, { type: 'file', size, data });
    } else if (object?.[1] === 'tree') {
      found.set(path, { type: 'folder' });
    }
  }
  return found;
}
