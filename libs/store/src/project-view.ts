import {
  DEFAULT_PROJECT,
  STACK_LABEL,
  projectPrefix,
  type Certificate,
  type Cluster,
  type Deployment,
  type Service,
  type Task,
} from '@skep/model';

import type { IndexOf, IndexedKind } from './index-keys.ts';
import type { Kind, NamedKind, ObjectOf } from './objects.ts';
import { hasProjects, isBeingSeeded, ownershipOf, projectOf, type Ownership } from './ownership.ts';
import { hasRedaction, redact, type Sight } from './redaction.ts';
import type { Owner, ReadTx } from './tx.ts';

/** The part of the cluster that a reader may see, besides the cluster's own objects. */
export interface Visibility {
  readonly projects: ReadonlySet<string>;
  /** Limits the reader to one stack. */
  readonly stack?: string | undefined;
  /** An administrator who selected a project still sees all of the cluster's own objects, in full. */
  readonly isAdmin?: boolean | undefined;
  /** Hides the previews that are being seeded, because they have the original data of another project. */
  readonly hidesSeeds?: boolean | undefined;
}

/** Whether no stack but this one can have created an object of this name. */
const hasOnePrefix = (name: string, stack: string): boolean =>
  name.startsWith(`${stack}_`) && !name.includes('_', stack.length + 1);

/** A view in which the objects of other projects do not exist, unless they are shared. */
class ProjectView implements ReadTx, Sight {
  readonly complete: ReadTx;
  readonly #visibility: Visibility;
  readonly #hidesSeeds: boolean;
  readonly #services = new Map<string, boolean>();
  /** The IDs of the services that this view has returned. */
  readonly #shownServices = new Set<string>();
  /** The prefix of the last visible service. The services of a stack are listed together. */
  #shownPrefix = '';
  #longerStacks: readonly string[] | undefined;

  constructor(complete: ReadTx, visibility: Visibility) {
    this.complete = complete;
    this.#visibility = visibility;
    this.#hidesSeeds = visibility.hidesSeeds === true && complete.count('preview') > 0;
  }

  get logIndex(): number {
    return this.complete.logIndex;
  }

  get isAdmin(): boolean {
    return this.#visibility.isAdmin === true;
  }

  canSee(name: string): boolean {
    const { projects, stack } = this.#visibility;
    return (
      projects.has(projectOf(this.complete, name)) &&
      !this.#isHiddenSeed(name) &&
      (stack === undefined || this.#isInStack(name, stack))
    );
  }

  couldSee(name: string, atMs: number): boolean {
    const { stack } = this.#visibility;
    return (
      this.canSee(name) &&
      (stack === undefined ||
        this.#wasInStack(name, stack, atMs) ||
        this.complete.find('volume', 'name', name).some(({ createdAtMs }) => createdAtMs <= atMs))
    );
  }

  canSeeStack(name: string): boolean {
    const { projects, stack = name } = this.#visibility;
    return name === stack && projects.has(projectOf(this.complete, name)) && !this.#isHiddenSeed(name);
  }

  canSeeHost(host: string): boolean {
    const services = this.complete.servicesByDomain(host);
    return services.length === 0
      ? this.isAdmin || host === this.complete.cluster()?.proxy?.consoleDomain
      : services.some((service) => this.#isVisible('service', service));
  }

  canSeeOwner({ kind, name, stack }: Ownership): boolean {
    const { projects, stack: onlyStack } = this.#visibility;
    const project = projectOf(this.complete, name);
    if (this.#isHiddenSeed(name)) {
      return false;
    }
    if (onlyStack !== undefined) {
      return (
        projects.has(project) &&
        (stack === undefined && kind === 'volume' ? this.canSee(name) : stack === onlyStack)
      );
    }
    if (projects.has(project)) {
      return true;
    }
    const isShareable = kind === 'network' || kind === 'secret' || kind === 'config';
    const shares = isShareable ? (this.complete.get('project', project)?.shares ?? []) : [];
    return shares.some(
      (share) =>
        share.kind === kind && share.name === name && share.projects.some((each) => projects.has(each)),
    );
  }

  get<K extends Kind>(kind: K, id: string): ObjectOf[K] | undefined {
    return this.#one(kind, this.complete.get(kind, id));
  }

  list<K extends Kind>(kind: K): ObjectOf[K][] {
    return this.#some(kind, this.complete.list(kind));
  }

  find<K extends IndexedKind>(kind: K, index: IndexOf<K>, key?: string): ObjectOf[K][] {
    return this.#some(kind, this.complete.find(kind, index, key));
  }

  count(kind: Kind): number {
    return kind === 'project' ? this.complete.count(kind) : this.list(kind).length;
  }

  byName<K extends NamedKind>(kind: K, name: string): ObjectOf[K] | undefined {
    return this.#one(kind, this.complete.byName(kind, name));
  }

  byIdPrefix<K extends Kind>(kind: K, prefix: string, limit = 2): ObjectOf[K][] {
    return this.#some(kind, this.complete.byIdPrefix(kind, prefix, Infinity)).slice(0, limit);
  }

  cluster(): Cluster | undefined {
    return this.#one('cluster', this.complete.cluster());
  }

  ingressNetwork(): ObjectOf['network'] | undefined {
    return this.complete.ingressNetwork();
  }

  tasksByService(serviceId: string): Task[] {
    return this.#ofOneService(serviceId, this.complete.tasksByService(serviceId));
  }

  hasTask(serviceId: string, matches: (task: Task) => boolean = () => true): boolean {
    return this.complete.hasTask(serviceId, (task) => this.#isVisible('task', task) && matches(task));
  }

  oneOffTasksOf(serviceId: string): Task[] {
    return this.#some('task', this.complete.oneOffTasksOf(serviceId));
  }

  tasksByNode(nodeId: string): Task[] {
    return this.#some('task', this.complete.tasksByNode(nodeId));
  }

  summarizeNode<T>(nodeId: string, summarize: (tasks: readonly Task[]) => T): T {
    return summarize(this.tasksByNode(nodeId));
  }

  tasksBySlot(serviceId: string, slot: number | string): Task[] {
    return this.#ofOneService(serviceId, this.complete.tasksBySlot(serviceId, slot));
  }

  servicesByHostPort(protocol: string, port: number): Service[] {
    return this.#some('service', this.complete.servicesByHostPort(protocol, port));
  }

  servicesByDomain(host: string): Service[] {
    return this.#some('service', this.complete.servicesByDomain(host));
  }

  sidecarsOf(serviceName: string): Service[] {
    return this.#some('service', this.complete.sidecarsOf(serviceName));
  }

  stoppedServices(stack: string): Service[] {
    return this.#some('service', this.complete.stoppedServices(stack));
  }

  deploymentsByTarget(kind: Deployment['kind'], name: string): Deployment[] {
    return this.#some('deployment', this.complete.deploymentsByTarget(kind, name));
  }

  apiTokenBySha256(sha256: string): ObjectOf['apiToken'] | undefined {
    return this.complete.apiTokenBySha256(sha256);
  }

  sessionBySha256(sha256: string): ObjectOf['session'] | undefined {
    return this.complete.sessionBySha256(sha256);
  }

  ownerOfAddress(networkId: string, address: string): Owner | undefined {
    return this.#holder(this.complete.ownerOfAddress(networkId, address));
  }

  countAddresses(networkId: string): number {
    return this.complete.countAddresses(networkId);
  }

  ownerOfIngressPort(protocol: string, port: number): Owner | undefined {
    return this.#holder(this.complete.ownerOfIngressPort(protocol, port));
  }

  ownerOfVni(vni: number): Owner | undefined {
    return this.#holder(this.complete.ownerOfVni(vni));
  }

  #isHiddenSeed(name: string): boolean {
    return this.#hidesSeeds && isBeingSeeded(this.complete, name);
  }

  /** A stack name can contain `_`, so the prefix `web_` also matches the objects of stack `web_api`. */
  #isInStack(name: string, stack: string): boolean {
    const service = this.complete.byName('service', name);
    if (service !== undefined) {
      return service.spec.labels?.[STACK_LABEL] === stack;
    }
    const hasPrefix = (each: string, prefix: string): boolean => each.startsWith(`${prefix}_`);
    this.#longerStacks ??= [
      ...this.complete.list('stack').map((each) => each.name),
      ...this.complete.list('service').map(({ spec }) => spec.labels?.[STACK_LABEL] ?? ''),
    ].filter((each) => hasPrefix(each, stack));
    if (!hasPrefix(name, stack) || this.#longerStacks.some((each) => hasPrefix(name, each))) {
      return false;
    }
    // A volume outlives its stack, so the services that are bound to it decide.
    const copies = hasOnePrefix(name, stack) ? [] : this.complete.find('volume', 'name', name);
    const owners = copies.flatMap(({ users = [], createdAtMs }) =>
      users.map(({ service: user }) => this.#wasInStack(user, stack, createdAtMs)),
    );
    return copies.length === 0 || (owners.length > 0 && !owners.includes(false));
  }

  /** Whether a service of this name belonged to a stack at a time. A later service can have taken over the name. */
  #wasInStack(name: string, stack: string, atMs: number): boolean {
    const service = this.complete.byName('service', name);
    return (
      (hasOnePrefix(name, stack) || (service !== undefined && service.createdAtMs <= atMs)) &&
      this.#isInStack(name, stack)
    );
  }

  #holder(owner: Owner | undefined): Owner | undefined {
    return owner !== undefined && this.get(owner.kind, owner.id) !== undefined ? owner : undefined;
  }

  #one<K extends Kind>(kind: K, object: ObjectOf[K] | undefined): ObjectOf[K] | undefined {
    return object !== undefined && this.#isVisible(kind, object) ? this.#redact(kind, object) : undefined;
  }

  #some<K extends Kind>(kind: K, objects: readonly ObjectOf[K][]): ObjectOf[K][] {
    const visible = objects.filter((object) => this.#isVisible(kind, object));
    return hasRedaction(kind) ? visible.map((object) => this.#redact(kind, object)) : visible;
  }

  /** The tasks of a service are in its project. */
  #ofOneService(serviceId: string, tasks: Task[]): Task[] {
    return this.#shownServices.has(serviceId) ? tasks : this.#some('task', tasks);
  }

  #redact<K extends Kind>(kind: K, object: ObjectOf[K]): ObjectOf[K] {
    return this.isAdmin ? object : redact(kind, object, this);
  }

  #isVisible<K extends Kind>(kind: K, object: ObjectOf[K]): boolean {
    if (kind === 'task' && this.#visibility.stack === undefined) {
      return this.#canSeeTasksOf((object as Task).serviceName);
    }
    if (kind === 'service' && this.#visibility.stack === undefined) {
      return this.#canSeeService(object as Service);
    }
    if (kind === 'certificate') {
      return this.#canSeeCertificate(object as Certificate);
    }
    const ownership = ownershipOf(this.complete, kind, object);
    return ownership === undefined || this.canSeeOwner(ownership);
  }

  #canSeeService({ id, spec }: Service): boolean {
    if (this.#isHiddenSeed(spec.name)) {
      return false;
    }
    if (this.#shownPrefix === '' || !spec.name.startsWith(this.#shownPrefix)) {
      const project = projectOf(this.complete, spec.name);
      if (!this.#visibility.projects.has(project)) {
        return false;
      }
      this.#shownPrefix = projectPrefix(project);
    }
    this.#shownServices.add(id);
    return true;
  }

  /** Tasks far outnumber services, so the result is cached. */
  #canSeeTasksOf(serviceName: string): boolean {
    let isVisible = this.#services.get(serviceName);
    if (isVisible === undefined) {
      isVisible = this.canSee(serviceName);
      this.#services.set(serviceName, isVisible);
    }
    return isVisible;
  }

  /** A wildcard certificate serves every project. */
  #canSeeCertificate({ name, bundle }: Certificate): boolean {
    return (bundle?.hosts ?? [name]).some(
      (host) =>
        this.canSeeHost(host) || (host.startsWith('*.') && this.complete.servicesByDomain(host).length === 0),
    );
  }
}

/**
 * Returns the view of a reader. Without a `visibility`, or while the reader has the cluster's only project, that is the
 * complete state. Projects themselves stay visible, because they decide the owners of names.
 */
export function visibleState(tx: ReadTx, visibility: Visibility | undefined): ReadTx {
  const complete = completeState(tx);
  const seesAll =
    visibility === undefined ||
    (visibility.stack === undefined && visibility.projects.has(DEFAULT_PROJECT) && !hasProjects(complete));
  return seesAll ? complete : new ProjectView(complete, visibility);
}

/** Returns what the services of a project can refer to: its own objects, and those that are shared with it. */
export function projectState(tx: ReadTx, project: string): ReadTx {
  return visibleState(tx, { projects: new Set([project]) });
}

/**
 * Lifts the filter of a view, for what depends on all projects, such as the free capacity of a node. The caller must
 * not return anything that names an object of another project.
 */
export function completeState(tx: ReadTx): ReadTx {
  return tx instanceof ProjectView ? tx.complete : tx;
}

/** Whether a view hides anything. */
export function isFiltered(tx: ReadTx): boolean {
  return tx instanceof ProjectView;
}

/** Whether a view shows the object with this name. Use it for data from outside the store, such as a node's volumes. */
export function canSee(tx: ReadTx, name: string): boolean {
  return !(tx instanceof ProjectView) || tx.canSee(name);
}

/** Like {@link canSee}, for the service or volume that had this name at an earlier time. */
export function couldSee(tx: ReadTx, name: string, atMs: number): boolean {
  return !(tx instanceof ProjectView) || tx.couldSee(name, atMs);
}

/** Like {@link canSee}, for a stack. A service of another stack can have the same name. */
export function canSeeStack(tx: ReadTx, name: string): boolean {
  return !(tx instanceof ProjectView) || tx.canSeeStack(name);
}

/** Like {@link canSee}, for the host name of a domain. */
export function canSeeHost(tx: ReadTx, host: string): boolean {
  return !(tx instanceof ProjectView) || tx.canSeeHost(host);
}

/** Like {@link canSee}, for an object that may have been removed. */
export function canSeeOwner(tx: ReadTx, ownership: Ownership | undefined): boolean {
  return !(tx instanceof ProjectView) || ownership === undefined || tx.canSeeOwner(ownership);
}

/** Whether a view shows what has no known owner, such as an unused image. Any project may have left it behind. */
export function canSeeUnowned(tx: ReadTx): boolean {
  return !(tx instanceof ProjectView) || tx.isAdmin;
}

/** Replaces the names of hidden objects in a message about the cluster. */
export function hideNames(tx: ReadTx, text: string): string {
  if (!(tx instanceof ProjectView)) {
    return text;
  }
  const { complete } = tx;
  const exists = (name: string): boolean =>
    projectOf(complete, name) !== DEFAULT_PROJECT ||
    (['service', 'stack', 'secret', 'config'] as const).some(
      (kind) => complete.byName(kind, name) !== undefined,
    ) ||
    complete.byName('stack', name.split('_')[0] ?? '') !== undefined;
  const isHiddenHost = (host: string): boolean =>
    complete.servicesByDomain(host).length > 0 && !tx.canSeeHost(host);
  return text.replaceAll(/[a-z0-9](?:[\w.-]*[a-z0-9])?/gi, (word) =>
    (!tx.canSee(word) && !tx.canSeeStack(word) && exists(word)) || isHiddenHost(word) ? '(hidden)' : word,
  );
}
