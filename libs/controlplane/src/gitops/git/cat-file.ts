/** A file or directory in a commit. */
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
  let at = 0;
  for (const path of paths) {
    const end = output.indexOf(0x0a, at);
    if (end === -1) {
      break;
    }
    const head = output.subarray(at, end).toString('utf8');
    at = end + 1;
    const object = /^[0-9a-f]{40,64} (blob|tree|commit) (\d+)$/.exec(head);
    const odd = /^(?:symlink|dangling|loop|notdir) (\d+)$/.exec(head);
    const size = Number(object?.[2] ?? odd?.[1] ?? -1);
    if (size === -1) {
      // `<name> missing` has no body.
      continue;
    }
    const length = hasData || odd !== null ? size : -1;
    const data = new Uint8Array(output.subarray(at, at + Math.max(0, length)));
    at += length + 1;
    if (object?.[1] === 'blob') {
      found.set(path, { type: 'file', size, data });
    } else if (object?.[1] === 'tree') {
      found.set(path, { type: 'folder' });
    }
  }
  return found;
}
