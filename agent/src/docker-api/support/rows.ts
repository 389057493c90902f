/**
 * What Skep does with a request field.
 * - `rejected`: the server rejects any value except Go's zero value, before the route reads it.
 * - `rejected-later`: the route or the driver rejects it, because that needs state or Docker's own error.
 * - `no-effect`: Docker on Linux, with its default settings, does not act on it either.
 * - `differs`: Docker acts on it, and the note describes what Skep does instead.
 */
export type Status = 'honoured' | 'rejected' | 'rejected-later' | 'no-effect' | 'differs';

/** Sibling fields with the same status. */
export interface Row {
  readonly location: 'body' | 'query' | 'filter' | 'header';
  /** Path of the enclosing object in the body. `[]` is each item of a list, and `*` each value of a map. */
  readonly parent: readonly string[];
  /** `name=value` covers only that value. */
  readonly names: readonly string[];
  readonly status: Status;
  readonly note: string;
}

/** Endpoints, as `METHOD /path`, with the fields that they share. An endpoint can be in several entries. */
export interface Entry {
  readonly endpoints: readonly string[];
  readonly rows: readonly Row[];
  /** Why the server rejects every request to these endpoints. */
  readonly rejection?: string;
}

/** A string is short for honoured names, separated by white space. */
type Part = string | readonly Row[];

function withStatus(status: Status): (names: string, note: string) => Row[] {
  return (names, note) => [{ location: 'body', parent: [], names: names.split(/\s+/), status, note }];
}

export const honoured = withStatus('honoured');
export const rejected = withStatus('rejected');
export const rejectedLater = withStatus('rejected-later');
export const noEffect = withStatus('no-effect');
export const differs = withStatus('differs');

export function fields(...parts: Part[]): Row[] {
  return parts.flatMap((part) => (typeof part === 'string' ? honoured(part, '') : part));
}

function inLocation(location: Row['location']): (...parts: Part[]) => Row[] {
  return (...parts) => fields(...parts).map((row) => ({ ...row, location }));
}

export const query = inLocation('query');
export const filters = inLocation('filter');
export const headers = inLocation('header');

/** Nests fields in each of `paths`, such as `IPAM.Config[]`. */
export function under(paths: string, ...parts: Part[]): Row[] {
  return paths
    .split(/\s+/)
    .flatMap((path) =>
      fields(...parts).map((row) => ({ ...row, parent: [...path.split(/\.|(?=\[)/), ...row.parent] })),
    );
}

export function formatPath(path: readonly string[]): string {
  return path.join('.').replaceAll('.[]', '[]');
}

/** `endpoints` are separated by commas. */
export function served(endpoints: string, ...parts: Part[]): Entry {
  return { endpoints: endpoints.split(/,\s+/), rows: fields(...parts) };
}

export function unserved(endpoints: string, rejection: string): Entry {
  return { ...served(endpoints), rejection };
}
