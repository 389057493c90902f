import { PAGE_LIST, type PAGES, type PageName, type QueryType } from './pages.ts';

type Query = Readonly<Record<string, string | undefined>>;

function url(path: string, query: Query = {}): string {
  const search = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) {
    if (value !== undefined && value !== '') {
      search.set(key, value);
    }
  }
  const text = search.toString();
  return text === '' ? path : `${path}?${text}`;
}

type Route<Page> = Page extends { readonly query: QueryType<infer Q> }
  ? Partial<Q> extends Q
    ? (query?: Q) => string
    : (query: Q) => string
  : () => string;

const builders: object = Object.fromEntries(
  PAGE_LIST.map(({ name, path }) => [name, (query?: Query) => url(path, query)]),
);

export const routes = builders as { readonly [Name in PageName]: Route<(typeof PAGES)[Name]> };

interface LinkedTask {
  readonly id: string;
  readonly serviceName: string;
  readonly slot?: number;
  readonly nodeId?: string | undefined;
}

/** Returns the parameters that identify a task's slot. A global service has one slot per node. */
export function slotQuery({ serviceName, slot = 0, nodeId = '' }: LinkedTask) {
  return { service: serviceName, slot: slot > 0 ? String(slot) : '', node: slot > 0 ? '' : nodeId };
}

/** Returns the link to a task. It includes the slot, so that it still works after the task is removed. */
export function taskHref(task: LinkedTask, tab = ''): string {
  return routes.task({ id: task.id, ...slotQuery(task), tab });
}
