/** The project of objects whose name has no project prefix, and of clients that name no project. */
export const DEFAULT_PROJECT = 'default';

/** Selects every project that the caller may read. */
export const ALL_PROJECTS = '*';

/** Separates the project from the short name. A project name cannot contain it, and it is valid in every kind of name. */
const SEPARATOR = '--';

/** Returns the start of all names of a project. It is empty for the default project. */
export function projectPrefix(project: string): string {
  return project === DEFAULT_PROJECT ? '' : project + SEPARATOR;
}

function hasPrefix(name: string, prefix: string): boolean {
  return name.slice(0, prefix.length).toLowerCase() === prefix;
}

/** Returns the cluster-wide name of an object of `project`, such as `staging--web`. A qualified name is unchanged. */
export function qualifiedName(project: string, name: string): string {
  const prefix = projectPrefix(project);
  return hasPrefix(name, prefix) ? name : prefix + name;
}

/** Returns a name without the prefix of `project`. Other names are unchanged. */
export function shortName(project: string, name: string): string {
  const prefix = projectPrefix(project);
  return hasPrefix(name, prefix) ? name.slice(prefix.length) : name;
}

/**
 * Returns the project that owns a name. A prefix counts only if `isProject` confirms it, because names such as `a--b`
 * are also valid in the default project.
 */
export function projectOfName(name: string, isProject: (project: string) => boolean): string {
  const end = name.indexOf(SEPARATOR);
  if (end === -1) {
    return DEFAULT_PROJECT;
  }
  const prefix = name.slice(0, end).toLowerCase();
  return isProject(prefix) ? prefix : DEFAULT_PROJECT;
}
