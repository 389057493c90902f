import {
  HEADER_OPTIONS,
  ROUTE_OPTIONS,
  isRouteLabel,
  hasImplicitPort,
  parseRoutes,
  routeLabelOf,
  type RouteOption,
  type RouteSource,
} from '@skep/model/route-labels';

type Labels = Readonly<Record<string, string>>;

/** A field of a route in the form. Each is the value of one label, or has a line `Name: value` for each header's label. */
export type RouteField = 'domains' | RouteOption | (typeof HEADER_OPTIONS)[number];

/** A route in the service form. An absent value has no label. */
export interface RouteRow {
  /** Empty for the route of the label `skep.domain`. */
  readonly name: string;
  readonly values: Readonly<Partial<Record<RouteField, string>>>;
}

const FIELDS: readonly RouteField[] = ['domains', ...ROUTE_OPTIONS, ...HEADER_OPTIONS];

const isHeaderField = (field: RouteField): boolean => HEADER_OPTIONS.some((each) => each === field);

const labelOf = (name: string, field: RouteField): string =>
  routeLabelOf(name, field === 'domains' ? undefined : field);

const fieldOf = (name: string, label: string): RouteField | undefined =>
  FIELDS.find((each) =>
    isHeaderField(each) ? label.startsWith(`${labelOf(name, each)}.`) : label === labelOf(name, each),
  );

/** Splits a service's labels into routes and other labels. Empty and unknown route labels stay with the others. */
export function splitLabels(labels: Labels): {
  readonly routes: readonly RouteRow[];
  readonly others: Labels;
} {
  const byName = new Map<string, RouteRow['values']>();
  const others: [string, string][] = [];
  for (const [label, value] of Object.entries(labels)) {
    const name = isRouteLabel(label) ? (/^skep\.domain-([^.]*)/.exec(label)?.[1] ?? '') : undefined;
    const field = name === undefined ? undefined : fieldOf(name, label);
    if (name === undefined || field === undefined || value.trim() === '') {
      others.push([label, value]);
    } else {
      const values = byName.get(name);
      const text = isHeaderField(field)
        ? `${values?.[field] ?? ''}\n${label.slice(labelOf(name, field).length + 1)}: ${value}`.trim()
        : value;
      byName.set(name, { ...values, [field]: text });
    }
  }
  const routes = [...byName].map(([name, values]) => ({ name, values }));
  return {
    routes: routes.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    others: Object.fromEntries(others),
  };
}

function entriesOf({ name, values }: RouteRow): [label: string, value: string][] {
  return FIELDS.flatMap((field): [string, string][] => {
    const value = values[field]?.trim() ?? '';
    const label = labelOf(name.trim(), field);
    if (value === '') {
      return [];
    }
    return isHeaderField(field)
      ? value.split(/\n\s*/).map((line) => headerEntryOf(label, line))
      : [[label, value]];
  });
}

function headerEntryOf(prefix: string, line: string): [label: string, value: string] {
  const [name = '', ...value] = line.split(':');
  return [`${prefix}.${name.trim()}`, value.join(':').trim()];
}

/** Returns the labels of the routes. A row without values has none. */
export function labelsOfRoutes(rows: readonly RouteRow[]): Labels {
  return Object.fromEntries(rows.flatMap(entriesOf));
}

/** Sets a value. An empty text removes it, so that a field that was cleared does not count as a change. */
export function withValue(row: RouteRow, field: RouteField, text: string): RouteRow {
  const { [field]: _old, ...others } = row.values;
  return { ...row, values: text === '' ? others : { ...row.values, [field]: text } };
}

/** Returns an empty route with a name that no row has. */
export function newRoute(rows: readonly RouteRow[]): RouteRow {
  let name = '';
  for (let number = 2; rows.map((row) => row.name.trim()).includes(name); number += 1) {
    name = String(number);
  }
  return { name, values: {} };
}

/** Returns the port that the route uses if its port field is empty, or undefined if that depends on the task. */
export function defaultPortOf({ values }: RouteRow, endpoint: RouteSource['endpoint']): number | undefined {
  const labels = labelsOfRoutes([{ name: '', values: { domains: 'a', protocol: values.protocol ?? '' } }]);
  const parsed = parseRoutes({ labels, endpoint });
  const [route] = parsed.ok ? parsed.routes : [];
  return route === undefined || hasImplicitPort({ labels, endpoint }, route) ? undefined : route.port;
}

export interface RouteError {
  readonly code: 'route' | 'routeDomain' | 'routeName' | 'routeTwice';
  readonly detail: string;
  /** The label whose value is invalid. */
  readonly label?: string;
}

export function routeErrorOf(rows: readonly RouteRow[]): RouteError | undefined {
  const used = rows.filter((row) => entriesOf(row).length > 0);
  const names = used.map(({ name }) => name.trim());
  // The parser would read a dot as the start of an option.
  const invalid = names.find(
    (name) => name.includes('.') || !parseRoutes({ labels: { [routeLabelOf(name)]: 'a' } }).ok,
  );
  if (invalid !== undefined) {
    return { code: 'routeName', detail: invalid };
  }
  const repeated = names.find((name, index) => names.indexOf(name) !== index);
  if (repeated !== undefined) {
    return { code: 'routeTwice', detail: routeLabelOf(repeated) };
  }
  const bare = used.find(({ values }) => (values.domains ?? '').trim() === '');
  if (bare !== undefined) {
    return { code: 'routeDomain', detail: '', label: routeLabelOf(bare.name.trim()) };
  }
  const labels = used.flatMap(entriesOf).map(([label]) => label);
  const twice = labels.find((label, index) => labels.indexOf(label) !== index);
  if (twice !== undefined) {
    return { code: 'route', detail: 'a header is set twice; remove one line', label: twice };
  }
  const parsed = parseRoutes({ labels: labelsOfRoutes(used) });
  return parsed.ok ? undefined : { code: 'route', detail: parsed.problem, label: parsed.label };
}

export interface FieldPosition {
  readonly index: number;
  readonly field: RouteField;
}

/** Finds the row and the field of a label. */
export function locateLabel(rows: readonly RouteRow[], label: string | undefined): FieldPosition | undefined {
  for (const [index, row] of rows.entries()) {
    const field = fieldOf(row.name.trim(), label ?? '');
    if (field !== undefined && entriesOf(row).length > 0) {
      return { index, field };
    }
  }
  return undefined;
}
