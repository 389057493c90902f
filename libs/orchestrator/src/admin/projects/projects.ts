import { SwarmError } from '@skep/kernel';
import { DEFAULT_PROJECT, liveSpecs, projectOfName, projectPrefix, type Project } from '@skep/model';
import { KIND_TITLES, titleOf, type ReadTx, type WriteTx } from '@skep/store';

import { findProject, requireProject, updateProject } from '../../core/commands/find-project.ts';
import { refersToPrefix } from '../../features/references/project-references.ts';

const PROJECTS_MAX = 1000;

/** The kinds whose names decide their project. The other kinds of a project depend on one of these. */
const NAMED_KINDS = ['stack', 'service', 'network', 'secret', 'config', 'volume'] as const;

/** Returns all projects, the default project first. */
export function listProjects(tx: ReadTx): Project[] {
  const others = tx
    .list('project')
    .filter(({ name, isRemoved }) => name !== DEFAULT_PROJECT && isRemoved !== true);
  return [requireProject(tx, DEFAULT_PROJECT), ...others];
}

/** Describes the objects whose names have the prefix of a project, such as "service staging--web". */
function objectsWithPrefix(tx: ReadTx, project: string): string[] {
  const described = NAMED_KINDS.flatMap((kind) =>
    tx
      .list(kind)
      .map((object) => titleOf(kind, object))
      .filter((name) => projectOfName(name, (prefix) => prefix === project) === project)
      .map((name) => `${KIND_TITLES[kind]} ${name}`),
  );
  return [...new Set(described)];
}

function summarize(objects: readonly string[]): string {
  const more = objects.length > 3 ? ` and ${String(objects.length - 3)} more` : '';
  return objects.slice(0, 3).join(', ') + more;
}

/** @throws SwarmError `name_conflict`, or `failed_precondition` if the project would take over existing objects. */
export function createProject(tx: WriteTx, input: Pick<Project, 'name' | 'description'>): Project {
  const { name } = input;
  if (findProject(tx, name) !== undefined) {
    throw new SwarmError('name_conflict', `project ${name} already exists`, {
      details: { kind: 'project', name },
    });
  }
  const removed = tx.get('project', name);
  if (removed !== undefined) {
    const { id, version, createdAtMs, updatedAtMs } = removed;
    // The new members must not be able to decrypt the files of the removed project.
    const sopsKeys = [{ salt: String(version), createdAtMs: tx.nowMs }];
    return tx.update('project', { id, version, createdAtMs, updatedAtMs, sopsKeys, ...input });
  }
  if (tx.count('project') >= PROJECTS_MAX) {
    throw new SwarmError(
      'resource_exhausted',
      `the limit of ${String(PROJECTS_MAX)} projects is reached, removed ones included; reuse the name of a removed project`,
    );
  }
  const taken = objectsWithPrefix(tx, name);
  if (taken.length > 0) {
    throw new SwarmError(
      'failed_precondition',
      `the default project has names that start with ${projectPrefix(name)} (${summarize(taken)}); choose another project name`,
    );
  }
  const user = tx
    .list('service')
    .find((service) => liveSpecs(service).some((spec) => refersToPrefix(spec, projectPrefix(name))));
  if (user !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `service ${user.spec.name} refers to a volume, stack, service or image whose name can start with ${projectPrefix(name)}; change it, or choose another project name`,
    );
  }
  return tx.create('project', { id: name, ...input });
}

/** @throws SwarmError `not_found`, or `failed_precondition` if the project owns objects. */
export function assertRemovable(tx: ReadTx, name: string): void {
  requireProject(tx, name);
  if (name === DEFAULT_PROJECT) {
    throw new SwarmError('failed_precondition', 'the default project cannot be removed');
  }
  const owned = objectsWithPrefix(tx, name);
  if (owned.length > 0) {
    throw new SwarmError(
      'failed_precondition',
      `project ${name} is not empty; first remove ${summarize(owned)}`,
    );
  }
}

/** Removes an empty project, with its settings and the shares that it received. */
export function removeProject(tx: WriteTx, name: string): Project {
  assertRemovable(tx, name);
  const { id, version, createdAtMs, updatedAtMs } = requireProject(tx, name);
  for (const { name: owner, shares = [] } of tx.list('project')) {
    if (shares.some(({ projects }) => projects.includes(name))) {
      const kept = shares.map((share) => ({
        ...share,
        projects: share.projects.filter((each) => each !== name),
      }));
      updateProject(tx, owner, { shares: kept.filter(({ projects }) => projects.length > 0) });
    }
  }
  return tx.update('project', { id, version, createdAtMs, updatedAtMs, name, isRemoved: true });
}
