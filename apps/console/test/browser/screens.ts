import { PAGE_LIST, type PageName } from '../../navigation/pages.ts';

/** The queries to scan, for pages that need one or have several views. Tests fill in the `{placeholders}`. */
const QUERIES: Partial<Record<PageName, readonly string[]>> = {
  map: ['', '?colour=memory', '?view=table'],
  service: [
    '?name={service}',
    '?name={service}&tab=tasks',
    '?name={service}&tab=logs',
    '?name={service}&tab=metrics',
    '?name={service}&tab=revisions',
    '?name={service}&tab=variables',
    '?name={service}&tab=domains',
    '?name={service}&tab=scaling',
    '?name={service}&tab=config',
    '?name={service}&tab=yaml',
    '?name={service}&tab=events',
    '?name={service}&tab=deployments',
  ],
  task: ['?id={task}', '?id={task}&tab=logs', '?id={task}&tab=metrics'],
  domains: ['', '?tab=certificates', '?tab=acme', '?tab=proxy'],
  secrets: ['', '?tab=sources'],
  logs: ['', '?services={service}'],
  stack: [
    '?name={stack}',
    '?name={stack}&tab=deployments',
    '?name={stack}&tab=logs',
    '?name={stack}&tab=variables',
    '?name={stack}&tab=domains',
    '?name={stack}&tab=scaling',
    '?name={stack}&tab=source',
    '?name={stack}&tab=revisions&revision=1',
    '?name={stack}&tab=git',
    '?name={stack}&tab=backups',
  ],
  newStack: [
    '',
    '?way=git',
    '?way=template',
    '?way=template&view=repositories',
    '?way=template&template=gitea',
  ],
  node: ['?name={node}', '?name={node}&tab=tasks', '?name={node}&tab=metrics', '?name={node}&tab=events'],
  container: ['?id={container}&node={host}', '?id={container}&node={host}&tab=logs'],
  project: ['?name=default'],
  network: ['?name={network}'],
  volume: ['?name={volume}&node={host}'],
};

/** Every screen that a signed-in user can open. The soak run on a real cluster (tests/e2e) scans the same ones. */
export const SCREENS = PAGE_LIST.filter(({ isPublic }) => isPublic !== true).flatMap(({ name, path }) =>
  (QUERIES[name] ?? ['']).map((query) => `${path}${query}`),
);
