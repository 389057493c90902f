import { ALL_PROJECTS, DEFAULT_PROJECT, projectOfName } from '@skep/model/project-names';

import type { ProjectSelection } from '../api/project.ts';
import { PAGES, PAGE_LIST, type PageEntry } from './pages.ts';

/** The query parameter that has the selected project. */
export const PROJECT_PARAMETER = 'project';

interface Address {
  readonly pathname: string;
  readonly search: string;
}

function pageAt(pathname: string): PageEntry | undefined {
  return PAGE_LIST.find(({ path }) => path === pathname);
}

/** Whether a page requires a project. */
export function needsProject(pathname: string): boolean {
  return pageAt(pathname)?.projects === undefined;
}

/** Returns the name of the object that a page shows, or the first name of a list. */
function objectName(page: PageEntry | undefined, query: URLSearchParams): string | undefined {
  return page?.names?.map((key) => query.get(key)?.split(',')[0] ?? '').find((name) => name !== '');
}

/** A qualified name overrides the project in the URL. A name without a prefix does not. */
function linkedProject({ pathname, search }: Address, projects: readonly string[]): string | undefined {
  const query = new URLSearchParams(search);
  const explicit = query.get(PROJECT_PARAMETER) ?? '';
  const name = objectName(pageAt(pathname), query);
  const owner = name === undefined ? '' : projectOfName(name, (each) => projects.includes(each));
  const isByOwner = explicit === '' || (owner !== DEFAULT_PROJECT && explicit !== ALL_PROJECTS);
  if (isByOwner && projects.includes(owner)) {
    return owner;
  }
  return explicit === '' ? undefined : explicit;
}

/**
 * Decides the selection for an address. `projects` are those in which the user has a role, and `last` is the previous
 * choice, or empty.
 */
export function selectionAt(address: Address, projects: readonly string[], last: string): ProjectSelection {
  const [home = ''] = projects;
  const hasSeveral = projects.length > 1;
  const wanted = linkedProject(address, projects) ?? last;
  const selected = wanted === '' || (wanted === ALL_PROJECTS && !hasSeveral) ? home : wanted;
  const isMissing = selected !== ALL_PROJECTS && !projects.includes(selected);
  const usable = isMissing ? (projects[0] ?? DEFAULT_PROJECT) : selected;
  return {
    selected,
    scope: hasSeveral && pageAt(address.pathname)?.projects === 'all' ? ALL_PROJECTS : usable,
    hasProjects: projects.some((project) => project !== DEFAULT_PROJECT),
    isMissing,
    isReadOnly: selected === ALL_PROJECTS && needsProject(address.pathname),
  };
}

/** Returns the address that switches to a project. The page of an object is replaced by its list page. */
export function switchHref({ pathname, search }: Address, project: string): string {
  const page = pageAt(pathname);
  const query = new URLSearchParams(search);
  const isOfObject = page !== undefined && (objectName(page, query) !== undefined || page.name === 'task');
  const next = isOfObject ? new URLSearchParams() : query;
  next.set(PROJECT_PARAMETER, project);
  return `${isOfObject ? PAGES[page.parent ?? page.name].path : pathname}?${next.toString()}`;
}
