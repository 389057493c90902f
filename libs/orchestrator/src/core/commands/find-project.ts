import { DEFAULT_PROJECT, type Project } from '@skep/model';
import { type PatchFields, type ReadTx, type WriteTx } from '@skep/store';

import { notFound } from './resolve.ts';

const IMPLICIT_DEFAULT: Project = {
  id: DEFAULT_PROJECT,
  name: DEFAULT_PROJECT,
  version: 0,
  createdAtMs: 0,
  updatedAtMs: 0,
};

/** Returns a project unless it was removed. The default project always exists. */
export function findProject(tx: ReadTx, name: string): Project | undefined {
  const project = tx.get('project', name) ?? (name === DEFAULT_PROJECT ? IMPLICIT_DEFAULT : undefined);
  return project?.isRemoved === true ? undefined : project;
}

/** @throws SwarmError `not_found`. */
export function requireProject(tx: ReadTx, name: string): Project {
  const project = findProject(tx, name);
  if (project === undefined) {
    throw notFound('project', name);
  }
  return project;
}

/**
 * Sets fields of a project, or removes those that are undefined. Concurrent changes of a project conflict, and the
 * later one is planned again.
 * @throws SwarmError `not_found`.
 */
export function updateProject(
  tx: WriteTx,
  name: string,
  fields: Omit<PatchFields<Project>, 'name'>,
): Project {
  const project = requireProject(tx, name);
  if (project === IMPLICIT_DEFAULT) {
    tx.create('project', { id: name, name });
  }
  return tx.update('project', tx.patch('project', name, fields));
}
