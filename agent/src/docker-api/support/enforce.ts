import { SwarmError } from '@skep/kernel';

import { route, type Endpoint, type Route } from '../http/router.ts';
import { formatPath, type Row } from './rows.ts';
import { ENTRIES, rowsOf } from './table.ts';

/** Routes for the endpoints that the table rejects. */
export function unservedRoutes(): Route[] {
  return ENTRIES.flatMap(({ endpoints, rejection }) =>
    rejection === undefined
      ? []
      : endpoints.map((endpoint) =>
          route(endpoint as Endpoint, () => {
            throw new SwarmError('unimplemented', rejection);
          }),
        ),
  );
}

/** Makes `original` reject the query parameters and body fields that the table rejects. */
export function withRejections(original: Route): Route {
  const rows = rowsOf(`${original.method} ${original.path}`).filter(({ status }) => status === 'rejected');
  if (rows.length === 0) {
    return original;
  }
  const inQuery = rows.filter(({ location }) => location === 'query');
  const inBody = rows.filter(({ location }) => location === 'body');
  return {
    ...original,
    handle: (exchange) => {
      assertUnset(inQuery, ([name = '']) => (exchange.flag(name) ? [exchange.text(name)] : []));
      exchange.checkJson = (json) => {
        assertUnset(inBody, (path) => valuesAt(json, path));
      };
      return original.handle(exchange);
    },
  };
}

function assertUnset(rows: readonly Row[], read: (path: readonly string[]) => unknown[]): void {
  for (const { parent, names, note } of rows) {
    for (const name of names) {
      const [key = '', only] = name.split('=');
      if (read([...parent, key]).some((value) => (only === undefined ? !isZero(value) : value === only))) {
        throw new SwarmError('unimplemented', `${formatPath([...parent, name])} is not supported: ${note}`);
      }
    }
  }
}

/** Keys match in any case, as in Go. */
function valuesAt(value: unknown, [step, ...rest]: readonly string[]): unknown[] {
  if (step === undefined) {
    return [value];
  }
  if (typeof value !== 'object' || value === null) {
    return [];
  }
  return Object.entries(value)
    .filter(([key]) => step === '[]' || step === '*' || key.toLowerCase() === step.toLowerCase())
    .flatMap(([, item]) => valuesAt(item, rest));
}

/** Bounds the recursion. No rejected struct is nested more deeply. */
const STRUCT_DEPTH_MAX = 4;

/** Whether a Go client sends `value` for a field that is not set. That includes a struct of zero values. */
function isZero(value: unknown, depth = 0): boolean {
  if (Array.isArray(value)) {
    return value.length === 0;
  }
  if (typeof value === 'object' && value !== null) {
    return depth < STRUCT_DEPTH_MAX && Object.values(value).every((item) => isZero(item, depth + 1));
  }
  return value === null || value === '' || value === 0 || value === false;
}
