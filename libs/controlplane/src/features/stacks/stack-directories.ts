// Keeps the data directories of a stack in place, whichever checkout or revision is deployed.
import { posix } from 'node:path';

import {
  STACK_FOLDER,
  canonicalSource,
  isWithinSource,
  type DeployedDirectories,
  type StackSpecs,
} from '@skep/compose';
import type { FieldProblem } from '@skep/contract';
import {
  DATA_DIRECTORIES_LABEL,
  DATA_SOURCES_LABEL,
  dataDirectoryOf,
  dataSourcesOf,
  formatDataDirectories,
  formatDataSources,
  hasReleaseFailed,
  isDataDirectory,
  isWithinDirectory,
  listedDataDirectories,
  normalizeHostPath,
  type DataSource,
  type Service,
  type ServiceSpec,
  type Volume,
} from '@skep/model';
import { objectsOfStack } from '@skep/orchestrator/features/stacks/stack';
import type { ReadTx } from '@skep/store';

/** Returns what the services and the nodes know about the data directories of a stack, even a removed one. */
export function deployedDirectories(tx: ReadTx, name: string): DeployedDirectories {
  const specs = specsOf(tx, name, hasReleaseFailed);
  const copies = tx.list('volume').filter((copy) => isDataDirectory(copy.name) && copy.nodeId !== '');
  const keyOf = (service: string): string => service.slice(name.length + 1);
  const ofRemovedServices = copies
    .filter(({ observed }) => observed?.lineage?.owner?.stack !== name)
    .flatMap(({ name: directory, users = [] }) =>
      users
        .filter(({ service }) => service.startsWith(`${name}_`) && !isLive(tx.byName('service', service)))
        .map(({ service }) => ({ service: keyOf(service), directory })),
    );
  const current = Map.groupBy(
    copies.filter(({ stale, users = [] }) => stale === undefined && users.length > 0),
    (copy) => copy.name,
  );
  return {
    mounted: specs.flatMap(mountedSources),
    unrecorded: [
      ...specs.flatMap((spec) =>
        unrecordedMounts(spec).map((mount) => ({ ...mount, service: keyOf(spec.name) })),
      ),
      ...ofRemovedServices,
    ],
    owned: ownedSources(copies, name),
    nodes: new Map(
      [...current].map(([directory, all]) => [
        directory,
        all
          .map(({ nodeName }) => nodeName)
          .sort()
          .join(', '),
      ]),
    ),
    variables: tx.byName('stack', name)?.variables ?? {},
  };
}

const isLive = (service: Service | undefined): boolean =>
  service !== undefined && service.pendingDelete !== true;

/**
 * Returns the specs of a stack in order of precedence. A change of directory does not count if its release is
 * abandoned. A service that is no longer in the file keeps an old directory, so recent changes come first.
 */
function specsOf(tx: ReadTx, name: string, isAbandoned: (service: Service) => boolean): ServiceSpec[] {
  const changedAtMs = ({ updateStatus, createdAtMs }: Service): number =>
    updateStatus?.startedAtMs ?? createdAtMs;
  const services = objectsOfStack(tx, name).services.sort((a, b) => changedAtMs(b) - changedAtMs(a));
  return [
    ...services.filter(isAbandoned).flatMap(({ lastGood }) => lastGood?.spec ?? []),
    ...services.map(({ spec }) => spec),
  ];
}

function bindsOf({ task }: ServiceSpec): { directory: string; target: string; isWritable: boolean }[] {
  return (task.container.mounts ?? []).flatMap(({ type, source = '', target, readOnly }) =>
    type === 'bind' && source.startsWith('/')
      ? [{ directory: normalizeHostPath(source), target, isWritable: readOnly !== true }]
      : [],
  );
}

/** A service update can remove a mount and keep the label. */
function mountedSources(spec: ServiceSpec): DataSource[] {
  const binds = bindsOf(spec);
  return dataSourcesOf(spec.labels).filter((source) =>
    binds.some(({ directory }) => isWithinDirectory(directory, source.directory)),
  );
}

function unrecordedMounts(spec: ServiceSpec): { directory: string; target: string }[] {
  const recorded = new Set(dataSourcesOf(spec.labels).map(({ directory }) => directory));
  return bindsOf(spec).filter(
    ({ directory, isWritable }) =>
      !recorded.has(directory) && (isWritable || dataDirectoryOf(directory, spec.labels) !== undefined),
  );
}

function ownedSources(copies: readonly Volume[], stack: string): DataSource[] {
  return copies.flatMap(({ name, observed }) => {
    const owner = observed?.lineage?.owner;
    return owner?.stack === stack ? [{ path: owner.path, directory: name }] : [];
  });
}

/** Like {@link mountedSources}, but derives the relative paths from the stack's folder if the spec does not record them. */
function sourcesOf(spec: ServiceSpec, variables: Readonly<Record<string, string>> = {}): DataSource[] {
  const folder = variables[STACK_FOLDER];
  if (spec.labels?.[DATA_SOURCES_LABEL] !== undefined || folder?.startsWith('/') !== true) {
    return mountedSources(spec);
  }
  return bindsOf(spec)
    .flatMap(({ directory }) => {
      const root = dataDirectoryOf(directory, spec.labels);
      return root === undefined ? [] : [root, directory];
    })
    .map((directory) => ({ path: canonicalSource(`./${posix.relative(folder, directory)}`), directory }));
}

/** Points the services of a stored revision, which has absolute paths, at the stack's current directories. */
export function withCurrentDirectories(
  tx: ReadTx,
  { name, services, stored }: StackSpecs,
  revision: number,
): { readonly services: ServiceSpec[]; readonly warnings: FieldProblem[] } {
  const { variables, revision: latest } = tx.byName('stack', name) ?? {};
  const current = specsOf(tx, name, () => revision !== latest).flatMap((spec) => sourcesOf(spec, variables));
  const nearestFirst = current.sort((a, b) => b.path.length - a.path.length);
  const messages = new Set<string>();
  const relocated = services.map((spec) => {
    const moves = new Map<string, string>();
    const sources = sourcesOf(spec, stored.variables).map(({ path, directory: old }) => {
      const parent = nearestFirst.find((each) => isWithinSource(path, each.path));
      const directory = parent === undefined ? old : parent.directory + path.slice(parent.path.length);
      if (directory !== old) {
        moves.set(old, directory);
        messages.add(
          `${path} stays at ${directory}, although this revision used ${old}; to use another directory, set x-skep.data_directories`,
        );
      }
      return { path, directory };
    });
    return moves.size === 0 ? spec : relocate(spec, moves, sources);
  });
  return {
    services: relocated,
    warnings: [...messages].map((message) => ({ path: '', code: 'directory_kept', message })),
  };
}

function relocate(
  spec: ServiceSpec,
  moves: ReadonlyMap<string, string>,
  sources: readonly DataSource[],
): ServiceSpec {
  const move = (path: string): string => moves.get(path) ?? path;
  const { container } = spec.task;
  const mounts = container.mounts?.map((mount) =>
    mount.source === undefined ? mount : { ...mount, source: move(mount.source) },
  );
  const roots = listedDataDirectories(spec.labels).map(move);
  const outside = [...moves.values()].filter((path) => !roots.some((root) => isWithinDirectory(path, root)));
  const labels = {
    ...spec.labels,
    [DATA_DIRECTORIES_LABEL]: formatDataDirectories([...roots, ...outside]),
    [DATA_SOURCES_LABEL]: formatDataSources(sources),
  };
  return { ...spec, labels, task: { ...spec.task, container: { ...container, mounts } } };
}
