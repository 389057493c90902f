import type { ServiceRow } from '../../live/rows.ts';

/** Whether a URL is the service's detail page, which the user must leave when the service is removed. */
export function isServicePage(
  { id, spec }: ServiceRow,
  { pathname, search }: Pick<Location, 'pathname' | 'search'>,
): boolean {
  const name = new URLSearchParams(search).get('name');
  return pathname === '/service' && (name === spec.name || name === id);
}
