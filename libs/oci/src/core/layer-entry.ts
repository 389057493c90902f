import { fail, ok, type Result } from '@skep/kernel';

const WHITEOUT_PREFIX = '.wh.';
const OPAQUE_MARKER = '.wh..wh..opq';
const AUFS_PREFIX = '.wh..wh.';
/** Linux's PATH_MAX and NAME_MAX. */
const PATH_BYTES_MAX = 4095;
const NAME_BYTES_MAX = 255;

/**
 * Normalizes a tar entry name to a path relative to the layer root, which is the empty string. Rejects path traversal,
 * NUL bytes, and names over the kernel's length limits.
 */
export function cleanEntryPath(name: string): Result<string> {
  if (name.includes('\0')) {
    return fail('invalid_argument', 'the layer has an entry with a NUL byte in its name');
  }
  const parts: string[] = [];
  for (const part of name.split('/')) {
    if (part === '' || part === '.') {
      continue;
    }
    if (part === '..') {
      if (parts.length === 0) {
        return fail(
          'invalid_argument',
          `the layer has an entry outside its root: ${JSON.stringify(name.slice(0, 200))}`,
        );
      }
      parts.pop();
      continue;
    }
    if (byteLength(part) > NAME_BYTES_MAX) {
      return fail('invalid_argument', 'the layer has an entry whose name is longer than 255 bytes');
    }
    parts.push(part);
  }
  const path = parts.join('/');
  if (byteLength(path) > PATH_BYTES_MAX) {
    return fail('invalid_argument', 'the layer has an entry whose path is longer than 4095 bytes');
  }
  return ok(path);
}

function byteLength(text: string): number {
  return new TextEncoder().encode(text).length;
}

/** The kind of a layer entry (OCI image spec, layer: whiteouts). */
export type LayerEntry =
  | { readonly kind: 'plain'; readonly path: string }
  /** Deletes `path` from the lower layers. */
  | { readonly kind: 'whiteout'; readonly path: string }
  /** Hides the lower layers' contents of the directory `path`. */
  | { readonly kind: 'opaque'; readonly path: string }
  /** AUFS metadata, or an invalid whiteout. */
  | { readonly kind: 'ignored'; readonly path: string };

/** Distinguishes whiteouts from plain entries. `path` must be clean. */
export function classifyEntry(path: string): LayerEntry {
  const slash = path.lastIndexOf('/');
  const directory = slash === -1 ? '' : path.slice(0, slash);
  const name = path.slice(slash + 1);
  if (name === OPAQUE_MARKER) {
    return { kind: 'opaque', path: directory };
  }
  if (path.split('/').some((part) => part.startsWith(AUFS_PREFIX))) {
    return { kind: 'ignored', path };
  }
  if (!name.startsWith(WHITEOUT_PREFIX)) {
    return { kind: 'plain', path };
  }
  const hidden = name.slice(WHITEOUT_PREFIX.length);
  if (hidden === '' || hidden === '.' || hidden === '..') {
    return { kind: 'ignored', path };
  }
  return { kind: 'whiteout', path: directory === '' ? hidden : `${directory}/${hidden}` };
}

export function whiteoutName(path: string): string {
  const slash = path.lastIndexOf('/');
  return `${path.slice(0, slash + 1)}${WHITEOUT_PREFIX}${path.slice(slash + 1)}`;
}

export function opaqueName(path: string): string {
  return path === '' ? OPAQUE_MARKER : `${path}/${OPAQUE_MARKER}`;
}
