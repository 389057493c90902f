'use client';

import type { TemplateRepositoryView } from '@skep/contract';
import { TEMPLATES, type Template } from '@skep/templates';

import { call } from '../../../api/call.ts';
import { useQuery, type QueryResult } from '../../../api/use-request.ts';
import { routes } from '../../../navigation/routes.ts';
import { useForbidden } from '../../session/blocked.ts';
import { useCan } from '../../session/session.tsx';

export const REPOSITORIES_HREF = routes.newStack({ way: 'template', view: 'repositories' });

export interface Catalog {
  /** The built-in templates, and those of the repositories once they have loaded. */
  readonly templates: readonly Template[];
  readonly repositories: QueryResult<{ readonly items: readonly TemplateRepositoryView[] }>;
  /** Why the user may not read the repositories. */
  readonly forbidden: string | undefined;
}

export function useCatalog(): Catalog {
  const forbidden = useForbidden('stack.write');
  const key = useCan('stack.write') ? 'repositories' : undefined;
  const repositories = useQuery(key, (signal) => call('listTemplateRepositories', { signal }));
  const fetched = (repositories.data?.items ?? []).flatMap(({ templates }) => templates);
  return { templates: [...TEMPLATES, ...fetched], repositories, forbidden };
}
