import { SwarmError } from '@skep/kernel';
import { liveSpecs, type CustomRole, type RoleBinding, type Share, type SharedKind } from '@skep/model';
import { ownedByProject, ownershipOf, projectOf, type ReadTx, type WriteTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { requireProject, updateProject } from '../../core/commands/find-project.ts';
import { notFound, requireCluster } from '../../core/commands/resolve.ts';
import { objectIdsOf } from '../../features/references/retained-objects.ts';

const BINDINGS_MAX = 1000;
const SHARES_MAX = 200;
const CUSTOM_ROLES_MAX = 100;

function assertBelowLimit(count: number, max: number, what: string, remedy: string): void {
  if (count > max) {
    throw new SwarmError('resource_exhausted', `the limit is ${String(max)} ${what}; ${remedy}`);
  }
}

/** Returns the bindings of a project whose user or token still exists. */
export function bindingsOf(tx: ReadTx, project: string): RoleBinding[] {
  return (requireProject(tx, project).bindings ?? []).filter(
    ({ kind, subject }) =>
      kind === 'group' || tx.get(kind === 'user' ? 'user' : 'apiToken', subject) !== undefined,
  );
}

const isOf =
  ({ kind, subject }: Omit<RoleBinding, 'role'>) =>
  (other: RoleBinding): boolean =>
    other.kind === kind && other.subject === subject;

/** Adds a binding, or replaces that of the same subject. */
export function setBinding(tx: WriteTx, project: string, binding: RoleBinding): void {
  const bindings = [...bindingsOf(tx, project).filter((other) => !isOf(binding)(other)), binding];
  assertBelowLimit(bindings.length, BINDINGS_MAX, 'role bindings per project', 'bind a role to a group');
  updateProject(tx, project, { bindings });
}

/** Returns the removed binding, or undefined if the subject has none. */
export function removeBinding(
  tx: WriteTx,
  project: string,
  subject: Omit<RoleBinding, 'role'>,
): RoleBinding | undefined {
  const bindings = bindingsOf(tx, project);
  const found = bindings.find(isOf(subject));
  if (found !== undefined) {
    updateProject(tx, project, { bindings: bindings.filter((other) => other !== found) });
  }
  return found;
}

function usesObject(
  tx: ReadTx,
  project: string,
  { kind, name }: { readonly kind: SharedKind; readonly name: string },
): boolean {
  const isShared = (id: string): boolean => {
    const object = tx.get(kind, id);
    return object !== undefined && ownershipOf(tx, kind, object)?.name === name;
  };
  return ownedByProject(tx, 'service', project)
    .filter(({ pendingDelete }) => pendingDelete !== true)
    .flatMap(liveSpecs)
    .flatMap(objectIdsOf)
    .some(isShared);
}

/**
 * Sets the projects that can use an object of `project`. None ends the share.
 * @throws SwarmError `not_found`; `version_conflict` unless it is shared with the `expected` projects;
 * `failed_precondition` if a project that would lose the object still uses it.
 */
export function setShare(tx: WriteTx, project: string, input: Share, expected?: readonly string[]): Share {
  const { kind } = input;
  const { shares = [] } = requireProject(tx, project);
  const object = tx.byName(kind, input.name);
  const name = object?.spec.name ?? input.name;
  const current = shares.find((share) => share.kind === kind && share.name === name);
  const isOwn =
    object !== undefined && ownershipOf(tx, kind, object) !== undefined && projectOf(tx, name) === project;
  if (!isOwn && (current === undefined || input.projects.length > 0)) {
    throw notFound(kind, input.name);
  }
  const sharedWith = current?.projects ?? [];
  if (expected !== undefined && expected.toSorted().join() !== sharedWith.toSorted().join()) {
    throw new SwarmError(
      'version_conflict',
      `someone else changed the share of ${kind} ${name}; check it and try again`,
    );
  }
  const projects = [...new Set(input.projects)].sort();
  if (projects.includes(project)) {
    throw invalidField('projects', `project ${project} owns ${kind} ${name}; list only other projects`);
  }
  projects.forEach((each) => requireProject(tx, each));
  const user = sharedWith.find((each) => !projects.includes(each) && usesObject(tx, each, { kind, name }));
  if (user !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `a service of project ${user} uses ${kind} ${name}; it must stop using it before the share can end`,
    );
  }
  const share = { kind, name, projects };
  const next = [...shares.filter((other) => other !== current), ...(projects.length > 0 ? [share] : [])];
  assertBelowLimit(next.length, SHARES_MAX, 'shared objects per project', 'end a share first');
  updateProject(tx, project, { shares: next });
  return share;
}

/** Creates or replaces a custom role. */
export function setCustomRole(tx: WriteTx, role: CustomRole): void {
  const cluster = requireCluster(tx);
  const customRoles = [...(cluster.customRoles ?? []).filter(({ name }) => name !== role.name), role];
  assertBelowLimit(customRoles.length, CUSTOM_ROLES_MAX, 'custom roles', 'remove one first');
  tx.update('cluster', { ...cluster, customRoles });
}

/** @throws SwarmError `not_found`, or `failed_precondition` if a binding or token has the role. */
export function removeCustomRole(tx: WriteTx, name: string): void {
  const cluster = requireCluster(tx);
  const { customRoles = [] } = cluster;
  if (!customRoles.some((role) => role.name === name)) {
    throw new SwarmError('not_found', `custom role ${name} not found`);
  }
  const project = tx
    .list('project')
    .find(({ id, isRemoved }) => isRemoved !== true && bindingsOf(tx, id).some(({ role }) => role === name));
  const token = tx.list('apiToken').find(({ limit }) => limit?.role === name);
  if (project !== undefined || token !== undefined) {
    const user =
      project === undefined ? `token ${token?.name ?? ''}` : `a binding in project ${project.name}`;
    throw new SwarmError('failed_precondition', `${user} has the role ${name}; change or remove it first`);
  }
  tx.update('cluster', { ...cluster, customRoles: customRoles.filter((role) => role.name !== name) });
}
