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
