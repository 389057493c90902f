import { isProjectPermission, type Access, type Permission, type Scope } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { ALL_PROJECTS, DEFAULT_PROJECT, type Role } from '@skep/model';
import { listProjects } from '@skep/orchestrator/admin/projects/projects';
import { findProject } from '@skep/orchestrator/core/commands/find-project';
import { notFound } from '@skep/orchestrator/core/commands/resolve';
import { hasProjects, ownershipOf, projectOf, visibleState, type ReadTx, type Visibility } from '@skep/store';

import { cachedGrants, lesserRole, roleIn, type Grants } from './grants.ts';

/** An object that a request names by its name, ID or ID prefix. */
export interface ObjectRef {
  readonly kind: 'service' | 'task' | 'stack' | 'network' | 'secret' | 'config' | 'volume' | 'deployment';
  readonly ref: string;
}

export interface ScopeRequest {
  readonly access: Access;
  readonly scope: Scope;
  /** The project that the client selected, or `*`. */
  readonly selected: string | undefined;
  /** The object that the request acts on. */
  readonly target?: ObjectRef | undefined;
  /** The objects by which a read filters. */
  readonly filters?: readonly ObjectRef[];
  readonly isRead: boolean;
  /** Without a selection, the read covers all projects. For example, a node is not empty while any project has a task on it. */
  readonly isWide?: boolean;
}

/** Where a request acts, and what it sees. */
export interface RequestScope {
  /** The project in which the permission is checked, and in which short names are resolved. */
  readonly project: string;
  /** Undefined for the complete state. */
  readonly visibility: Visibility | undefined;
  /** The caller's lowest role in the visible projects. It decides whether values are masked. */
  readonly role: Role;
}

const ID_PREFIX = /^[a-z0-9]{6,}$/;

/** Returns the projects in which the caller has `permission`, or any role. */
export function projectsOf(tx: ReadTx, grants: Grants, permission: Permission = 'service.read'): string[] {
  return listProjects(tx)
    .map(({ name }) => name)
    .filter((project) => grants.permissionsIn(project).includes(permission));
}

const hasRoleIn = (tx: ReadTx, grants: Grants, project: string): boolean =>
  grants.permissionsIn(project).length > 0 && findProject(tx, project) !== undefined;

/** Only an administrator learns whether a project exists. */
export function unknownProject({ clusterRole }: Grants, project: string): SwarmError {
  const message = `you have no role in project ${project}, or it does not exist; "swarm project ls" lists your projects`;
  return clusterRole === 'admin'
    ? notFound('project', project)
    : new SwarmError('permission_denied', message, { details: { kind: 'project', ref: project } });
}

/** A caller without a role in the default project does not have to select their only project. */
function homeOf(tx: ReadTx, grants: Grants, selected: string | undefined): string {
  if (selected !== undefined && selected !== ALL_PROJECTS) {
    if (selected !== DEFAULT_PROJECT && !hasRoleIn(tx, grants, selected)) {
      throw unknownProject(grants, selected);
    }
    return selected;
  }
  const [only, other] = hasRoleIn(tx, grants, DEFAULT_PROJECT) ? [] : projectsOf(tx, grants);
  return only !== undefined && other === undefined ? only : DEFAULT_PROJECT;
}

/** A qualified name or an ID selects its project, if the caller has a role there. */
function projectOfRef(tx: ReadTx, grants: Grants, home: string, { kind, ref }: ObjectRef): string {
  const named = projectOf(tx, ref);
  if (named !== DEFAULT_PROJECT) {
    return hasRoleIn(tx, grants, named) ? named : home;
  }
  const owners = (ID_PREFIX.test(ref) && hasProjects(tx) ? tx.byIdPrefix(kind, ref, 100) : [])
    .map((object) => projectOf(tx, ownershipOf(tx, kind, object)?.name ?? ''))
    .filter((project) => hasRoleIn(tx, grants, project));
  return owners.includes(home) ? home : (owners[0] ?? home);
}

function scopeOver(grants: Grants, project: string, projects: readonly string[] | undefined): RequestScope {
  const isAdmin = grants.clusterRole === 'admin';
  const roles = (projects ?? []).map((each) => roleIn(grants, each));
  return {
    project,
    visibility: projects && {
      projects: new Set(projects),
      stack: grants.stack,
      isAdmin,
      hidesSeeds: !isAdmin,
    },
    role: roles.reduce(lesserRole, roles[0] ?? roleIn(grants, project)),
  };
}

function readsAllProjects({ target, isRead, selected, isWide }: ScopeRequest): boolean {
  return (
    target === undefined && isRead && (selected === undefined ? isWide === true : selected === ALL_PROJECTS)
  );
}

/**
 * Decides the project of a request and the projects that it sees. It does not check the permission.
 * @throws SwarmError {@link unknownProject} for a selected project in which the caller has no role.
 */
export function scopeOf(tx: ReadTx, ofCaller: Grants, request: ScopeRequest): RequestScope {
  const grants = cachedGrants(ofCaller);
  const { access, scope, selected, target, filters = [], isRead } = request;
  const home = homeOf(tx, grants, selected);
  const all = (permission?: Permission): string[] | undefined =>
    grants.clusterRole === 'admin' ? undefined : projectsOf(tx, grants, permission);
  if (scope !== 'project') {
    // A change of the cluster must never be decided on the objects of one project.
    const isNarrowed = scope === 'cluster' && isRead && selected === home && hasRoleIn(tx, grants, home);
    return scopeOver(
      grants,
      isProjectPermission(access) ? DEFAULT_PROJECT : home,
      isNarrowed ? [home] : all(),
    );
  }
  const permission = isProjectPermission(access) ? (access as Permission) : undefined;
  if (readsAllProjects(request)) {
    const projects = all(permission);
    return scopeOver(
      grants,
      projects === undefined || projects.includes(home) ? home : (projects[0] ?? home),
      projects,
    );
  }
  const refs = target === undefined ? filters : [target];
  const [project = home, ...others] = new Set(refs.map((ref) => projectOfRef(tx, grants, home, ref)));
  const allowed = others.filter(
    (each) => permission === undefined || grants.permissionsIn(each).includes(permission),
  );
  const isVisible = hasRoleIn(tx, grants, project);
  return scopeOver(grants, project, isVisible ? [project, ...allowed] : []);
}

/** Returns the state that a request sees. */
export function stateOf(tx: ReadTx, scope: RequestScope | undefined): ReadTx {
  return visibleState(tx, scope?.visibility);
}
