import { SwarmError } from '@skep/kernel';
import { ALL_PROJECTS, DEFAULT_PROJECT, ProjectName, projectOfName, qualifiedName } from '@skep/model';

import { selectedContext, type Connection, type GlobalOptions } from './connection.ts';
import { readContexts } from './contexts.ts';

/**
 * Returns the project of `--project`, of SKEP_PROJECT, or of the context. With an explicit host, no context applies.
 * @throws SwarmError `invalid_argument` if that is not the name of a project.
 */
export function selectedProject(options: GlobalOptions): string | undefined {
  const project = options.project ?? (process.env['SKEP_PROJECT'] || storedProject(options));
  if (project !== undefined && !ProjectName.safeParse(project).success) {
    throw new SwarmError(
      'invalid_argument',
      `invalid project "${project}" in --project, SKEP_PROJECT or the context; see "swarm project ls"`,
    );
  }
  return project;
}

function storedProject(options: GlobalOptions): string | undefined {
  if ((options.host ?? process.env['SKEP_HOST']) !== undefined) {
    return undefined;
  }
  const context = selectedContext(options);
  return context === undefined ? readContexts().localProject : context.project;
}

/** @throws SwarmError `not_found`. */
export async function assertProject(connection: Connection, project: string): Promise<void> {
  if (project !== DEFAULT_PROJECT) {
    await connection.inProject(project).client.call('getMe', {});
  }
}

/** Returns the project that the manager uses without a selection, if that is not the default project. */
export async function implicitProject({ client, target }: Connection): Promise<string | undefined> {
  const isRoot = target.kind === 'socket' && target.token === undefined;
  return isRoot ? undefined : (await client.call('getMe', {})).project;
}

/** Returns the selected project, or else the one that the manager uses without a selection. */
export async function currentProject(connection: Connection, options: GlobalOptions): Promise<string> {
  return selectedProject(options) ?? (await implicitProject(connection)) ?? DEFAULT_PROJECT;
}

/** Returns the project whose prefix each name has. That is the default project for a short name. */
export async function ownersOf({ client }: Connection, names: readonly string[]): Promise<string[]> {
  const isQualified = names.some((name) => projectOfName(name, () => true) !== DEFAULT_PROJECT);
  const projects = isQualified ? await client.call('listProjects', {}) : undefined;
  const known = new Set(projects?.items.map(({ name }) => name));
  return names.map((name) => projectOfName(name, (project) => known.has(project)));
}

/** Returns a name as responses show it: with the prefix of the connection's project. */
export function qualify({ target }: Pick<Connection, 'target'>, name: string): string {
  const { project = DEFAULT_PROJECT } = target;
  return project === ALL_PROJECTS ? name : qualifiedName(project, name);
}
