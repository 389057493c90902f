import {
  ALL_PROJECTS,
  DEFAULT_PROJECT,
  ORIGINAL_NAME_LABEL,
  STACK_LABEL,
  isDataDirectory,
  projectOfName,
  qualifiedName,
  volumeIdOf,
  type HistoryRecord,
  type ImageScope,
  type Volume,
} from '@skep/model';

import { nameOf, type Kind, type ObjectOf } from './objects.ts';
import type { ReadTx } from './tx.ts';

type Lookup = Pick<ReadTx, 'get'>;

/** Returns the project that owns the name of a stack, service, network, secret, config, volume or image. */
export function projectOf(tx: Lookup, name: string): string {
  return projectOfName(name, (project) => tx.get('project', project) !== undefined);
}

/** Whether a name is that of a preview that may still have original data of its seed, or of an object in that preview. */
export function isBeingSeeded(tx: Lookup, name: string): boolean {
  const end = name.indexOf('_');
  const seed = tx.get('preview', end < 0 ? name : name.slice(0, end))?.seed;
  return seed !== undefined && seed.phase !== 'ready';
}

/** Returns the services or stacks of a project. */
export function ownedByProject<K extends 'service' | 'stack'>(
  tx: ReadTx,
  kind: K,
  project: string,
): ObjectOf[K][] {
  // The default project also owns the names whose prefix is not a project.
  const candidates =
    project === DEFAULT_PROJECT
      ? tx.list(kind)
      : (tx.find<'service' | 'stack'>(kind, 'projectPrefix', project) as ObjectOf[K][]);
  return candidates.filter((object) => projectOf(tx, nameOf(object)) === project);
}

/** Whether the cluster has ever had a project other than the default project. */
export function hasProjects(tx: Pick<ReadTx, 'get' | 'count'>): boolean {
  return tx.count('project') > (tx.get('project', DEFAULT_PROJECT) === undefined ? 0 : 1);
}

/** Returns what decides which images a project can use. In the default project, a name such as `a--b` stays valid. */
export function imageScopeOf(tx: Pick<ReadTx, 'list'>, project: string): ImageScope {
  return project === DEFAULT_PROJECT
    ? { project, others: tx.list('project').map(({ name }) => name) }
    : { project };
}

/** What decides who may see an object. */
export interface Ownership {
  readonly kind: Kind;
  /** The name whose prefix is the project. For a task, it is that of the service. */
  readonly name: string;
  readonly stack: string | undefined;
}

type Owner = Omit<Ownership, 'kind'>;
type Labelled = {
  readonly spec: { readonly name: string; readonly labels?: Record<string, string> | undefined };
};

const bySpec = ({ spec }: Labelled): Owner => ({ name: spec.name, stack: spec.labels?.[STACK_LABEL] });

/** An earlier version has the name of the current one, so that it stays shared. */
function byOriginalName(payload: Labelled): Owner {
  const { name, stack } = bySpec(payload);
  const original = payload.spec.labels?.[ORIGINAL_NAME_LABEL];
  return { name: original !== undefined && name.replace(/\.\d+$/, '') === original ? original : name, stack };
}

function byService(tx: Lookup, id: string): Owner {
  const service = tx.get('service', id);
  return service === undefined ? { name: '', stack: undefined } : bySpec(service);
}

/** The path of a data directory has no prefix, so its stack or service decides. */
function byVolume({ name, users, observed }: Volume): Owner {
  const stack = observed?.lineage?.owner?.stack;
  return { name: isDataDirectory(name) ? (users?.[0]?.service ?? stack ?? name) : name, stack };
}

function byCopy(tx: Lookup, nodeId = '', name = ''): Owner {
  const copy = tx.get('volume', volumeIdOf(nodeId, name));
  return copy === undefined ? { name, stack: undefined } : byVolume(copy);
}

const OF_CLUSTER = (): undefined => undefined;

/** Every kind has a row, so a new kind does not compile until it declares its owner. */
const OWNERS: { readonly [K in Kind]: (object: ObjectOf[K], tx: Lookup) => Owner | undefined } = {
  service: bySpec,
  task: ({ serviceName, spec }) => ({ name: serviceName, stack: spec.container.labels?.[STACK_LABEL] }),
  network: (network) => (network.spec.ingress === true ? undefined : bySpec(network)),
  secret: byOriginalName,
  config: byOriginalName,
  stack: ({ name }) => ({ name, stack: name }),
  stackRestore: ({ stack }) => ({ name: stack, stack }),
  stackMove: ({ stack }) => ({ name: stack, stack }),
  preview: ({ source }) => ({ name: source, stack: source }),
  deployment: ({ name, stack }) => ({ name, stack }),
  volume: byVolume,
  volumeTransfer: ({ volumes: [first], fromNodeId }, tx) => byCopy(tx, fromNodeId, first?.name),
  volumeSet: ({ volumes: [first], primaryId }, tx) => byCopy(tx, primaryId, first),
  backup: ({ stack }) => (stack === undefined ? undefined : { name: stack, stack }),
  login: ({ serviceId }, tx) => (serviceId === undefined ? undefined : byService(tx, serviceId)),
  // A standalone container belongs to the default project.
  attachment: () => ({ name: '', stack: undefined }),
  // These two are read only through their service.
  serviceWebhook: OF_CLUSTER,
  jobRun: OF_CLUSTER,
  // The view decides these two by their hosts and members.
  certificate: OF_CLUSTER,
  project: OF_CLUSTER,
  cluster: OF_CLUSTER,
  node: OF_CLUSTER,
  user: OF_CLUSTER,
  apiToken: OF_CLUSTER,
  session: OF_CLUSTER,
  backupPlan: OF_CLUSTER,
  upgrade: OF_CLUSTER,
  certificateConfig: OF_CLUSTER,
  auditCursor: OF_CLUSTER,
};

/** Returns undefined for an object of the cluster itself, such as a node. */
export function ownershipOf<K extends Kind>(tx: Lookup, kind: K, object: ObjectOf[K]): Ownership | undefined {
  const owner = OWNERS[kind](object, tx);
  return owner === undefined ? undefined : { kind, name: owner.name, stack: owner.stack };
}

/** The kinds of targets whose names have the prefix of their project. A user or node can have such a name too. */
const PREFIXED_TARGETS: ReadonlySet<string> = new Set([
  'service',
  'task',
  'stack',
  'network',
  'secret',
  'config',
  'volume',
  'volumeTransfer',
  'image',
  'deployment',
]);

/** Returns the name that decides the project of a container. A request can also select a container by a prefix of its ID. */
function ownerOfContainer(tx: ReadTx, ref: string): string {
  const task = /^[0-9a-f]+$/.test(ref)
    ? tx.list('task').find(({ status }) => status.container?.containerId?.startsWith(ref) === true)
    : undefined;
  return task?.serviceName ?? ref.replace(/^\//, '');
}

/** Returns the names that can show the project of an audit entry or event. */
function subjectsOf(
  tx: ReadTx,
  record: Extract<HistoryRecord, { type: 'audit' | 'event' }>,
): (string | undefined)[] {
  const { kind, name = '' } = record.target;
  const attributes = record.type === 'event' ? record.attributes : undefined;
  return [
    PREFIXED_TARGETS.has(kind) ? name : undefined,
    kind === 'container' ? ownerOfContainer(tx, name) : undefined,
    kind === 'project' ? qualifiedName(name, '') : undefined,
    kind === 'certificate' || kind === 'domain'
      ? tx.servicesByDomain(name.split('/')[0] ?? '')[0]?.spec.name
      : undefined,
    attributes?.['service'],
    attributes?.['stack'],
    attributes?.['volume'],
  ];
}

/** Adds the project of its subject to an audit entry or event that has none. */
export function withProject(tx: ReadTx, record: HistoryRecord): HistoryRecord {
  if (
    (record.type !== 'audit' && record.type !== 'event') ||
    record.project !== undefined ||
    !hasProjects(tx)
  ) {
    return record;
  }
  const project = subjectsOf(tx, record)
    .map((subject) => projectOf(tx, subject ?? ''))
    .find((each) => each !== DEFAULT_PROJECT);
  if (project !== undefined) {
    return { ...record, project };
  }
  // An event about the cluster, such as a failed backup, can name the objects of several projects.
  // So can a request on a local socket.
  const words =
    (record.type === 'event' && !PREFIXED_TARGETS.has(record.target.kind)) ||
    record.action === 'docker.request'
      ? JSON.stringify(record).match(/[\w.-]+/g)
      : null;
  return words?.some((word) => projectOf(tx, word) !== DEFAULT_PROJECT) === true
    ? { ...record, project: ALL_PROJECTS }
    : record;
}
