import { listingName, parseListing, type ListedFile } from './listing.ts';

interface ProvidedFile {
  /** The key under which the caller provided it. */
  readonly name: string;
  readonly bytes: Uint8Array;
}

/**
 * The in-memory files of a stack, by path relative to the stack's directory. The parser does no I/O: it records missing
 * files, so that the caller can supply them and parse again.
 */
export class StackFiles {
  readonly #files = new Map<string, ProvidedFile>();
  readonly #listings = new Map<string, ProvidedFile>();
  readonly #missing = new Set<string>();
  readonly #used = new Set<string>();
  readonly #deployed: readonly ListedFile[];

  /** @param deployed the files of the previous deploy, for a Compose file that is sent without any */
  constructor(files: Readonly<Record<string, Uint8Array>>, deployed: readonly ListedFile[] = []) {
    this.#deployed = deployed;
    for (const [name, bytes] of Object.entries(files)) {
      (name.endsWith('/') ? this.#listings : this.#files).set(normalizePath(name), { name, bytes });
    }
  }

  read(path: string): Uint8Array | undefined {
    const file = this.#files.get(normalizePath(path));
    if (file !== undefined) {
      this.#used.add(file.name);
    }
    return this.peek(path);
  }

  /** Reads a file without marking it as used. */
  peek(path: string): Uint8Array | undefined {
    const bytes = this.#files.get(normalizePath(path))?.bytes;
    if (bytes === undefined) {
      this.#missing.add(path);
    }
    return bytes;
  }

  /** Lists the file or directory at a path. If no listing was provided, it is derived from the available files. */
  list(path: string): readonly ListedFile[] | undefined {
    const root = normalizePath(path);
    const listing = this.#listings.get(root);
    const listed = listing === undefined ? undefined : parseListing(listing.bytes);
    if (listing !== undefined && listed !== undefined) {
      this.#used.add(listing.name);
      return listed;
    }
    this.#missing.add(listingName(root));
    const provided = [...this.#files].map(([name, { bytes }]) => ({
      path: name,
      size: bytes.length,
      mode: 0o644,
      uid: 0,
      gid: 0,
    }));
    const found = [...provided, ...this.#deployed].flatMap((file) => {
      const inner = pathInside(root, file.path);
      return inner === undefined ? [] : [{ ...file, path: inner }];
    });
    return found.length === 0 ? undefined : found;
  }

  /** Whether the previous deploy has this file. Always false if the caller provided files. */
  isDeployed(path: string): boolean {
    return this.#deployed.some((file) => file.path === normalizePath(path));
  }

  /** The missing paths, as they were requested. A trailing `/` requests a listing; see listing.ts. */
  get missing(): readonly string[] {
    return [...this.#missing];
  }

  /** The names of the provided files that were used. */
  get used(): readonly string[] {
    return [...this.#used];
  }
}

/** Returns `path` relative to `folder`: empty if they are equal, undefined if it is outside. */
function pathInside(folder: string, path: string): string | undefined {
  if (path === folder) {
    return '';
  }
  const start = folder === '' ? '' : `${folder}/`;
  return path.startsWith(start) && !/^(?:[/~]|\.\.(?:\/|$))/.test(path.slice(start.length))
    ? path.slice(start.length)
    : undefined;
}

/**
 * Normalizes a path: `./a//b/../c` becomes `a/c`. Paths outside the stack's directory keep their prefix: `../x`, `/x`,
 * `~/x`.
 */
export function normalizePath(path: string): string {
  const segments: string[] = [];
  for (const segment of path.split('/')) {
    if (segment === '..' && segments.length > 0 && segments.at(-1) !== '..') {
      segments.pop();
    } else if (segment !== '' && segment !== '.') {
      segments.push(segment);
    }
  }
  const isAbsolute = path.startsWith('/');
  return isAbsolute ? `/${segments.filter((segment) => segment !== '..').join('/')}` : segments.join('/');
}

/** Resolves `path` against `folder`. Absolute and `~` paths are unchanged. */
export function pathFrom(folder: string, path: string): string {
  return /^[/~]/.test(path) ? path : normalizePath(`${folder === '' ? '.' : folder}/${path}`);
}

/** Returns the directory of a file; empty for the stack's directory. */
export function folderOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')));
}

/** Whether a build context is a URL or Git repository instead of a local directory. */
export const isRemoteContext = (context: string): boolean =>
  /^(?:[a-z][a-z\d+.-]*:\/\/|github\.com\/|git@[\w.-]+:)/i.test(context);
