import { isWithinDirectory, normalizeHostPath, type DataSource } from '@skep/model';

import { normalizePath } from '../files/stack-files.ts';
import { HOME, STACK_FOLDER } from '../text/builtin-variables.ts';

/** A host path whose relative path was not recorded, such as one from `docker stack deploy`. */
export interface UnrecordedDirectory {
  /** The key of the service in the Compose file. */
  readonly service: string;
  readonly directory: string;
  /** Absent if the service was removed. */
  readonly target?: string;
}

/** What a cluster knows about the data directories of a stack, in order of precedence. */
export interface DeployedDirectories {
  /** What its services mount. The first entry of a path counts. */
  readonly mounted: readonly DataSource[];
  readonly unrecorded: readonly UnrecordedDirectory[];
  /** What the nodes report. A path has several entries after the stack has changed its directory. */
  readonly owned: readonly DataSource[];
  /** The names of the nodes that hold each directory. */
  readonly nodes: ReadonlyMap<string, string>;
  /** The variables of the last deploy. */
  readonly variables: Readonly<Record<string, string>>;
}

/** A bind mount with a relative source, as written in the Compose file. */
export interface RelativeBind {
  readonly service: string;
  readonly source: string;
  readonly target: string;
  /** The explicit access mode, if the Compose file has one. */
  readonly access: 'ro' | 'rw' | undefined;
}

export const baseVariableOf = (source: string): string => (source.startsWith('~') ? HOME : STACK_FOLDER);

/** Returns the path of a relative or `~` source on the client, or undefined without an absolute base. */
export function checkoutPathOf(
  source: string,
  variable: (name: string) => string | undefined,
): string | undefined {
  const base = variable(baseVariableOf(source));
  return base?.startsWith('/') === true ? normalizePath(`${base}/${source.replace(/^~/, '')}`) : undefined;
}

/** Returns the one spelling of a relative source: `.`, `./data`, `../data` or `~/data`. */
export function canonicalSource(source: string): string {
  const base = source.startsWith('~') ? '~' : '.';
  const path = normalizePath(`./${source.replace(/^~/, '')}`);
  if (path === '') {
    return base;
  }
  return base === '.' && isWithinDirectory(path, '..') ? path : `${base}/${path}`;
}

type Locations = ReadonlyMap<string, readonly string[]>;

/** The host paths of a stack's relative paths that do not depend on the checkout. */
export class DirectoryLocations {
  readonly #configured: Locations;
  readonly #deployed: Locations;
  readonly nodes: DeployedDirectories['nodes'];

  /** @param configured `x-skep.data_directories` */
  constructor(
    binds: readonly RelativeBind[],
    configured: ReadonlyMap<string, string> | undefined,
    deployed: DeployedDirectories | undefined,
  ) {
    this.#configured = new Map(
      [...(configured ?? [])].map(([source, directory]) => [
        canonicalSource(source),
        [normalizeHostPath(directory)],
      ]),
    );
    this.#deployed = deployed === undefined ? new Map() : deployedLocations(binds, deployed);
    this.nodes = deployed?.nodes ?? new Map();
  }

  /** Returns no path for a new source, and several if the user must choose. */
  candidates(source: string): readonly string[] {
    const path = canonicalSource(source);
    return (
      fromParent(this.#configured, path) ??
      fromParent(this.#deployed, path) ??
      fromChild(this.#deployed, path)
    );
  }

  /** Whether exactly this source is known to be data. */
  has(source: string): boolean {
    const path = canonicalSource(source);
    return this.#configured.has(path) || this.#deployed.has(path);
  }

  isConfigured(source: string): boolean {
    return fromParent(this.#configured, canonicalSource(source)) !== undefined;
  }
}

/** Whether a canonical source is at or below another. `../../data` starts with `..`, but is not below it. */
export const isWithinSource = (path: string, parent: string): boolean =>
  isWithinDirectory(path, parent) && !isWithinDirectory(path, `${parent}/..`);

/** Resolves a path by the nearest location at or above it. */
function fromParent(locations: Locations, path: string): readonly string[] | undefined {
  const [parent = ''] = locations.has(path)
    ? [path]
    : [...locations.keys()].filter((key) => isWithinSource(path, key)).sort((a, b) => b.length - a.length);
  return locations.get(parent)?.map((directory) => directory + path.slice(parent.length));
}

/** A mount of `./data` must contain the directory of `./data/db`. */
function fromChild(locations: Locations, path: string): readonly string[] {
  const parents = [...locations].flatMap(([child, directories]) => {
    const rest = child.slice(path.length);
    return isWithinSource(child, path)
      ? directories
          .filter((each) => each !== rest && each.endsWith(rest))
          .map((each) => each.slice(0, -rest.length))
      : [];
  });
  return [...new Set(parents)];
}

function deployedLocations(binds: readonly RelativeBind[], deployed: DeployedDirectories): Locations {
  const bindsOf = Map.groupBy(binds, ({ service }) => service);
  const byName = (all: readonly UnrecordedDirectory[]): DataSource[] =>
    all.flatMap((each) => matchByName(each, bindsOf.get(each.service) ?? []));
  const live = deployed.unrecorded.filter(({ target }) => target !== undefined);
  const inUse = new Set(live.map(({ directory }) => directory));
  const byLastCheckout = binds.flatMap(({ source }) => {
    const directory = checkoutPathOf(source, (name) => deployed.variables[name]);
    return directory !== undefined && inUse.has(directory)
      ? [{ path: canonicalSource(source), directory }]
      : [];
  });
  const tiers = [
    ...deployed.mounted.map((source) => [source]),
    byLastCheckout,
    // A file that names another path in the same checkout means that path.
    byName(live).filter(({ path, directory }) => {
      const base = deployed.variables[baseVariableOf(path)];
      return base === undefined || !isWithinDirectory(directory, normalizePath(base));
    }),
    deployed.owned,
    byName(deployed.unrecorded.filter(({ target }) => target === undefined)),
  ];
  const locations = new Map<string, readonly string[]>();
  for (const tier of tiers) {
    // An old record of `./data/db` must not split it from the current `./data`.
    const added =
      tier === deployed.owned ? tier.filter(({ path }) => fromParent(locations, path) === undefined) : tier;
    for (const [path, sources] of Map.groupBy(added, (source) => source.path)) {
      locations.set(
        path,
        locations.get(path) ?? [...new Set(sources.map(({ directory }) => directory))].sort(),
      );
    }
  }
  return locations;
}

/** Finds the mount with the same target and the longest source that the directory ends with. */
function matchByName(
  { directory, target }: UnrecordedDirectory,
  binds: readonly RelativeBind[],
): DataSource[] {
  const tailOf = (path: string): string => path.replace(/^(?:~|\.\.?)(?:\/\.\.)*(?=\/|$)/, '');
  return binds
    .filter((bind) => target === undefined || normalizePath(bind.target) === normalizePath(target))
    .map(({ source }) => canonicalSource(source))
    .filter((path) => directory.endsWith(tailOf(path)) && (target !== undefined || tailOf(path) !== ''))
    .sort((a, b) => tailOf(b).length - tailOf(a).length)
    .slice(0, 1)
    .map((path) => ({ path, directory }));
}
