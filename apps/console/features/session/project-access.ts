import type { MeView, Permission, ProjectView } from '@skep/contract';
import { ALL_PROJECTS, DEFAULT_PROJECT } from '@skep/model/project-names';

import { readLocal, writeLocal } from '../../api/local-storage.ts';
import type { ProjectSelection } from '../../api/project.ts';

/** The window event after which the session reloads the user's projects and permissions. */
export const ACCESS_CHANGED = 'skep:access-changed';

const isRead = (permission: string): boolean => permission.endsWith('.read') || permission === 'task.logs';

/** Returns the user with the permissions of the selection. The manager reported `me` for the user's first project. */
export function withProjectPermissions(
  me: MeView,
  projects: readonly ProjectView[],
  { selected, isReadOnly }: Pick<ProjectSelection, 'selected' | 'isReadOnly'>,
): MeView {
  const home = me.project ?? DEFAULT_PROJECT;
  const permissionsIn = (project: string) => projects.find(({ name }) => name === project)?.permissions ?? [];
  if (selected === home || (selected === ALL_PROJECTS && !isReadOnly)) {
    return me;
  }
  const ofCluster = me.permissions.filter((each) => !permissionsIn(home).includes(each));
  const ofProject = isReadOnly
    ? projects.flatMap(({ permissions }) => permissions.filter(isRead))
    : permissionsIn(selected);
  return { ...me, permissions: [...new Set([...ofCluster, ...(ofProject as Permission[])])] };
}

const keyOf = (user: string): string => `skep.project.${user}`;

/** Returns the project that a user last selected in this browser, or an empty string. */
export function rememberedProject(user: string): string {
  return readLocal(keyOf(user)) ?? '';
}

export function rememberProject(user: string, project: string): void {
  writeLocal(keyOf(user), project);
}
