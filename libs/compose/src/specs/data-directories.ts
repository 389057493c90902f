import {
  DATA_DIRECTORIES_LABEL,
  DATA_SOURCES_LABEL,
  dataSourcesOf,
  formatDataDirectories,
  formatDataSources,
  type Labels,
  type Mount,
} from '@skep/model';

import { normalizePath } from '../files/stack-files.ts';

/** A relative bind mount whose source is a host path that a service writes to. */
export interface Writer {
  readonly service: string;
  /** Absolute and normalized. */
  readonly path: string;
  /** The data was written under an earlier revision, and the service only reads it. */
  readonly isReadOnly?: boolean;
}

interface PathNode {
  readonly children: Map<string, PathNode>;
  /** Mounts exactly this path writable. */
  writer?: Writer;
  /** Mounts this path, or one below it, writable. */
  writerWithin?: Writer;
  /** A service mounts exactly this path. */
  isMounted?: boolean;
}

const segmentsOf = (path: string): string[] => path.split('/').filter((segment) => segment !== '');

/** The host paths that hold the data of a stack. A trie, so that a lookup does not depend on the number of mounts. */
export class DataDirectories {
  readonly #root: PathNode = { children: new Map() };
  /** The relative sources of each host path. */
  readonly #sources = new Map<string, Set<string>>();

  addSource(source: string, path: string): void {
    this.#sources.set(path, (this.#sources.get(path) ?? new Set<string>()).add(source));
  }

  /** The first writer of a path is the one that {@link writerOf} returns. */
  addWriter(writer: Writer): void {
    const nodes = this.#insert(writer.path);
    for (const node of nodes) {
      node.writerWithin ??= writer;
    }
    const last = nodes.at(-1);
    if (last !== undefined) {
      last.writer ??= writer;
      last.isMounted = true;
    }
  }

  /** Any other relative mount. It is a data directory too if it contains one. */
  addReader(path: string): void {
    const last = this.#insert(path).at(-1);
    if (last !== undefined) {
      last.isMounted = true;
    }
  }

  /** The outermost writer at or above a path, or else one below it. */
  writerOf(path: string): Writer | undefined {
    const segments = segmentsOf(path);
    const nodes = this.#find(segments);
    const above = nodes.find(({ writer }) => writer !== undefined)?.writer;
    return above ?? (nodes.length === segments.length ? nodes.at(-1)?.writerWithin : undefined);
  }

  /** Returns the labels for a service with these mounts. They keep the paths that the Compose file lists explicitly. */
  labels(mounts: readonly Mount[] | undefined, explicit: Labels): Labels {
    const paths = (mounts ?? [])
      .flatMap(({ type, source }) => (type === 'bind' && source !== undefined ? [normalizePath(source)] : []))
      .filter((path) => this.#rootOf(path) !== undefined);
    const roots = paths.flatMap((path) => this.#rootOf(path) ?? []);
    if (roots.length === 0) {
      return {};
    }
    const all = [
      ...formatDataDirectories(roots.sort()).split(','),
      ...(explicit[DATA_DIRECTORIES_LABEL]?.split(',') ?? []),
    ];
    const sources = [...new Set([...roots, ...paths])].flatMap((directory) =>
      [...(this.#sources.get(directory) ?? [])].map((path) => ({ path, directory })),
    );
    const exported = dataSourcesOf(explicit).filter(({ path }) =>
      sources.every((each) => each.path !== path),
    );
    return {
      [DATA_DIRECTORIES_LABEL]: [...new Set(all)].filter((path) => path !== '').join(','),
      [DATA_SOURCES_LABEL]: formatDataSources([...sources, ...exported]),
    };
  }

  /** The outermost data directory that contains a path. */
  #rootOf(path: string): string | undefined {
    if (this.writerOf(path) === undefined) {
      return undefined;
    }
    const segments = segmentsOf(path);
    const depth = this.#find(segments).findIndex(
      ({ isMounted, writerWithin }) => isMounted === true && writerWithin !== undefined,
    );
    return depth < 0 ? undefined : `/${segments.slice(0, depth + 1).join('/')}`;
  }

  #find(segments: readonly string[]): PathNode[] {
    const nodes: PathNode[] = [];
    for (const segment of segments) {
      const node = (nodes.at(-1) ?? this.#root).children.get(segment);
      if (node === undefined) {
        break;
      }
      nodes.push(node);
    }
    return nodes;
  }

  #insert(path: string): PathNode[] {
    let parent = this.#root;
    return segmentsOf(path).map((segment) => {
      const node = parent.children.get(segment) ?? { children: new Map() };
      parent.children.set(segment, node);
      parent = node;
      return node;
    });
  }
}
