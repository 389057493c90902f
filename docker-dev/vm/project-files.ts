/** The relevant fields of an entry of `packages` in package-lock.json. */
export interface LockedPackage {
  readonly resolved?: string;
  readonly link?: boolean;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
}

type Lock = Readonly<Record<string, LockedPackage>>;

/**
 * Returns the directories of `roots` and their transitive dependencies, relative to the project. Applies Node's module
 * resolution to the lock file. A workspace contributes its link and its directory. Packages for other platforms are
 * included and may not be installed.
 */
export function foldersNeededBy(lock: Lock, roots: readonly string[]): readonly string[] {
  const found = new Set<string>();
  const pending = [...roots];
  for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
    const locked = lock[path];
    if (locked === undefined || found.has(path)) {
      continue;
    }
    found.add(path);
    if (locked.link === true) {
      pending.push(locked.resolved ?? '');
    }
    const from = path;
    pending.push(...dependenciesOf(locked).flatMap((name) => resolve(lock, from, name)));
  }
  return [...found].sort();
}

function dependenciesOf(locked: LockedPackage): string[] {
  const peers = Object.keys(locked.peerDependencies ?? {}).filter(
    (name) => locked.peerDependenciesMeta?.[name]?.optional !== true,
  );
  return [
    ...Object.keys(locked.dependencies ?? {}),
    ...Object.keys(locked.optionalDependencies ?? {}),
    ...peers,
  ];
}

/** Finds the nearest `node_modules/<name>` at or above `from`. Returns [] if there is none. */
function resolve(lock: Lock, from: string, name: string): string[] {
  for (let base = from; ; base = parentOf(base)) {
    const candidate = `${base === '' ? '' : `${base}/`}node_modules/${name}`;
    if (lock[candidate] !== undefined) {
      return [candidate];
    }
    if (base === '') {
      return [];
    }
  }
}

function parentOf(path: string): string {
  const nested = path.lastIndexOf('/node_modules/');
  return nested === -1 ? '' : path.slice(0, nested);
}
