import { defined } from '@skep/kernel';
import {
  DEFAULT_PROJECT,
  ProjectName,
  STACK_LABEL,
  START_AFTER_LABEL,
  formatStartAfter,
  isPredefinedNetwork,
  parseSidecarNetwork,
  projectOfName,
  projectPrefix,
  qualifiedName,
  shortName,
  sidecarNetwork,
  startAfterOf,
  type Labels,
  type Mount,
  type ServiceSpec,
  type SharedKind,
} from '@skep/model';
import { projectOf, projectState, type ReadTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';

const NAME_LENGTH_MAX = 63;

/** Whether the prefix could be that of a project. The result does not reveal which projects exist. */
const looksQualified = (name: string): boolean =>
  projectOfName(name, (prefix) => ProjectName.safeParse(prefix).success) !== DEFAULT_PROJECT;

/**
 * Returns the qualified name for a new object of a project.
 * @throws SwarmError `invalid_argument` if it is too long, or if a name of the default project has another's prefix.
 */
export function nameInProject(
  tx: ReadTx,
  project: string,
  name: string,
  { isIngress = false }: { readonly isIngress?: boolean } = {},
): string {
  const qualified = qualifiedName(project, name);
  const owner = projectOf(tx, qualified);
  if (owner !== project) {
    throw invalidField(
      'name',
      `names that start with ${projectPrefix(owner)} are reserved for another project; use another name`,
    );
  }
  if (project !== DEFAULT_PROJECT && looksQualified(shortName(project, name))) {
    throw invalidField(
      'name',
      `${name} has the prefix of another project than ${project}; select that project, or use another name`,
    );
  }
  if (isIngress && project !== DEFAULT_PROJECT) {
    throw invalidField(
      'ingress',
      'all projects use the same ingress network; create it in the default project',
    );
  }
  if (qualified.length > NAME_LENGTH_MAX && name.length <= NAME_LENGTH_MAX) {
    throw invalidField(
      'name',
      `the name ${qualified} has more than ${String(NAME_LENGTH_MAX)} characters with the prefix of its project; use a shorter name`,
    );
  }
  return qualified;
}

/** Qualifies the stack label of an object. */
export function qualifyLabels<T extends object>(project: string, object: T): T {
  const { labels } = object as { readonly labels?: Labels };
  const stack = labels?.[STACK_LABEL];
  return stack === undefined
    ? object
    : { ...object, labels: { ...labels, [STACK_LABEL]: qualifiedName(project, stack) } };
}

/** The qualified names of the objects that a deploy is about to create, as `kind/name`. */
export type PlannedNames = ReadonlySet<string>;

/** A project's own object takes precedence over a shared one. An ID, and the name of a shared object, are unchanged. */
export function qualifyReference(
  tx: ReadTx,
  project: string,
  { kind, ref }: { readonly kind: SharedKind; readonly ref: string },
  planned: PlannedNames = new Set(),
): string {
  const own = looksQualified(ref) ? ref : qualifiedName(project, ref);
  if (planned.has(`${kind}/${own}`) || tx.byName(kind, own) !== undefined) {
    return own;
  }
  const visible = projectState(tx, project);
  return (visible.byName(kind, ref) ?? visible.get(kind, ref)) === undefined ? own : ref;
}

/** Whether a volume name starts with a template that already expands to a name with the project's prefix. */
export const expandsToQualifiedName = (source: string): boolean =>
  /^\{\{\s*\.(?:Service|Task)\.Name\s*\}\}/.test(source);

function qualifyMount(project: string, mount: Mount): Mount {
  const { type, source = '', volume } = mount;
  if (type !== 'volume') {
    return mount;
  }
  // The volume of another project is rejected later.
  const isQualified = source === '' || looksQualified(source) || expandsToQualifiedName(source);
  return defined({
    ...mount,
    source: isQualified ? mount.source : qualifiedName(project, source),
    volume: volume && qualifyLabels(project, volume),
  });
}

function qualifyServiceLabels(project: string, spec: ServiceSpec): ServiceSpec {
  const qualified = qualifyLabels(project, spec);
  const dependencies = startAfterOf(spec.labels);
  if (dependencies.every(({ service }) => qualifiedName(project, service) === service)) {
    return qualified;
  }
  const after = dependencies.map((each) => ({ ...each, service: qualifiedName(project, each.service) }));
  return { ...qualified, labels: { ...qualified.labels, [START_AFTER_LABEL]: formatStartAfter(after) } };
}

/**
 * Replaces the short names in a spec with the qualified names of its project. A qualified spec is unchanged.
 * @throws SwarmError as {@link nameInProject} does.
 */
export function qualifyServiceSpec(
  tx: ReadTx,
  project: string,
  spec: ServiceSpec,
  planned?: PlannedNames,
): ServiceSpec {
  const name = nameInProject(tx, project, spec.name);
  if (project === DEFAULT_PROJECT) {
    return spec;
  }
  const reference = (kind: SharedKind, ref: string): string =>
    ref === '' ? ref : qualifyReference(tx, project, { kind, ref }, planned);
  const network = (target: string): string => {
    const service = parseSidecarNetwork(target);
    if (service !== undefined) {
      return sidecarNetwork(qualifiedName(project, service));
    }
    return isPredefinedNetwork(target) ? target : reference('network', target);
  };
  // With an ID, the name can be that of an earlier version, or of a shared object.
  const payloadName = (kind: 'secret' | 'config', id: string, ref: string): string =>
    id !== '' && projectOf(tx, tx.get(kind, id)?.spec.name ?? projectPrefix(project)) !== project
      ? ref
      : reference(kind, ref);
  const { task } = spec;
  const { secrets, configs, mounts } = task.container;
  const container = defined<ServiceSpec['task']['container']>({
    ...qualifyLabels(project, task.container),
    mounts: mounts?.map((mount) => qualifyMount(project, mount)),
    secrets: secrets?.map((each) => ({
      ...each,
      secretName: payloadName('secret', each.secretId, each.secretName),
    })),
    configs: configs?.map((each) => ({
      ...each,
      configName: payloadName('config', each.configId, each.configName),
    })),
  });
  const networks = task.networks?.map((each) => ({ ...each, target: network(each.target) }));
  return { ...qualifyServiceLabels(project, spec), name, task: defined({ ...task, container, networks }) };
}
