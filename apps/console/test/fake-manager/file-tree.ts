import { posix } from 'node:path';

import { SwarmError } from '@skep/kernel';

/** In-memory files by path. Directories are implicit. */
export class FileTree {
  readonly #files: Map<string, Buffer>;
  readonly #atMs: number;

  constructor(files: Readonly<Record<string, string>>, atMs: number) {
    this.#files = new Map(Object.entries(files).map(([path, text]) => [path, Buffer.from(text)]));
    this.#atMs = atMs;
  }

  write(path: string, content: Buffer): void {
    this.#files.set(path, content);
  }

  /** Returns a file's content, or a placeholder for a tar archive. @throws SwarmError `not_found`. */
  read(path: string, asTar: boolean): Buffer {
    const content = asTar ? Buffer.from(`tar of ${path}`) : this.#files.get(path);
    if (content === undefined) {
      throw new SwarmError('not_found', `there is no ${path}`);
    }
    return content;
  }

  list(folder: string): readonly object[] {
    const prefix = folder === '/' ? '/' : `${folder}/`;
    const names = new Set(
      [...this.#files.keys()]
        .filter((path) => path.startsWith(prefix))
        .map((path) => path.slice(prefix.length).split('/')[0] ?? ''),
    );
    return [...names].map((name) => {
      const content = this.#files.get(posix.join(folder, name));
      return {
        name,
        type: content === undefined ? 'folder' : 'file',
        sizeBytes: content?.byteLength ?? 0,
        mode: content === undefined ? 0o755 : 0o644,
        uid: 999,
        gid: 999,
        modifiedAtMs: this.#atMs,
      };
    });
  }
}
