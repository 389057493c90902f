import { PROJECT_HEADER } from '@skep/contract';
import type { Filters } from '@skep/docker-api';
import { ALL_PROJECTS, DEFAULT_PROJECT, STACK_LABEL, projectOfName } from '@skep/model';

type Headers = Readonly<Record<string, string>>;

/** The headers of a read that covers every project in which the client has a role. */
export const IN_ALL_PROJECTS: Headers = { [PROJECT_HEADER]: ALL_PROJECTS };

const STACK_FILTER = `${STACK_LABEL}=`;

/**
 * Returns the part of a request that selects the projects of a list. The Docker CLI finds objects with filters, so a filter by ID or by a qualified name
 * covers all projects.
 */
export function listScope(filters: Filters): { readonly headers?: Headers } {
  const stacks = (filters.get('label') ?? [])
    .filter((label) => label.startsWith(STACK_FILTER))
    .map((label) => label.slice(STACK_FILTER.length));
  const names = [...(filters.get('name') ?? []), ...(filters.get('names') ?? []), ...stacks];
  const isQualified = names.some((name) => projectOfName(name, () => true) !== DEFAULT_PROJECT);
  return isQualified || filters.has('id') ? { headers: IN_ALL_PROJECTS } : {};
}
