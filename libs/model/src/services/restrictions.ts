// Derives the restrictions of a service from the settings that the registry marks as such.
import { formatDomain } from '../base/domain-name.ts';
import type { Labels } from '../base/meta.ts';
import type { Route } from '../routes/route.ts';
import { declaredLabelOf, findSetting } from '../settings/labels.ts';
import { ALL_SETTINGS } from '../settings/registry.ts';
import { isRouteLabel, routeLabelOf, routesOf, type RouteSource } from './route-labels.ts';

/** A value that is invalid counts, because an invalid network policy allows nothing. */
export function isRestriction(label: string, text: string | undefined): boolean {
  const setting = label.startsWith('skep.') ? findSetting(label) : undefined;
  if (setting?.isRestriction !== true || text === undefined) {
    return false;
  }
  const parsed = setting.type.parse(text);
  return !parsed.ok || (parsed.value !== undefined && parsed.value !== 'false');
}

/** Returns the labels that restrict a service. A switch that is off is not among them. */
export const restrictionsOf = (labels: Labels = {}): [label: string, text: string][] =>
  Object.entries(labels).filter(([label, text]) => isRestriction(label, text));

/** Returns the labels that configure a restriction of a route, such as the path of `forward-auth`. */
export function optionLabelsOf(label: string): string[] {
  const route = label.slice(0, label.lastIndexOf('.'));
  return [...ALL_SETTINGS]
    .filter(([, { optionOf }]) => optionOf === declaredLabelOf(label))
    .map(([option]) => route + option.slice(option.lastIndexOf('.')));
}

/** Returns the routes of `after` that continue a route of `before`, although its name or its domains may have changed. */
function successorsOf(route: Route, before: readonly Route[], after: readonly Route[]): Route[] {
  const overlaps = (a: Route, b: Route): boolean => {
    const domains = new Set(a.domains.map(formatDomain));
    return b.domains.some((domain) => domains.has(formatDomain(domain)));
  };
  const fresh = after.filter((each) => !before.some((old) => overlaps(old, each)));
  const found = [
    ...after.filter((each) => overlaps(route, each)),
    ...fresh.filter(({ name }) => name === route.name),
  ];
  return found.length > 0 ? found : fresh.filter(({ name }) => !before.some((old) => old.name === name));
}

export interface MappedRestriction {
  readonly label: string;
  readonly text: string;
  /** The label that has the same role in the next spec. */
  readonly successor: string;
}

/** Maps the restrictions of a spec to the labels of the next one. A route that is removed takes its restrictions with it. */
export function mapRestrictions(before: RouteSource, after: RouteSource): MappedRestriction[] {
  const successors = new Map<Route, Route[]>();
  return restrictionsOf(before.labels).flatMap(([label, text]) => {
    if (!isRouteLabel(label)) {
      return { label, text, successor: label };
    }
    const option = label.slice(label.lastIndexOf('.') + 1);
    const route = routesOf(before).find(({ name }) => routeLabelOf(name, option) === label);
    if (route === undefined) {
      return [];
    }
    const routes = successors.get(route) ?? successorsOf(route, routesOf(before), routesOf(after));
    successors.set(route, routes);
    return routes.map(({ name }) => ({ label, text, successor: routeLabelOf(name, option) }));
  });
}

/** Returns the labels of the restrictions that a change removes from something that still exists afterwards. */
export function removedRestrictions(before: RouteSource, after: RouteSource): string[] {
  const removed = mapRestrictions(before, after).filter(
    ({ successor }) => !isRestriction(successor, after.labels?.[successor]),
  );
  return [...new Set(removed.map(({ label }) => label))];
}

/** Returns the highest amount that a limit allows, or undefined for another kind of value. */
function amountOf(value: unknown): number | undefined {
  const { requests, periodMs } = Object(value) as Partial<NonNullable<Route['rateLimit']>>;
  return requests !== undefined && periodMs !== undefined
    ? requests / periodMs
    : typeof value === 'number'
      ? value
      : undefined;
}

/** Whether a value is known to allow nothing that another one denies: a part of its list, or a lower limit. */
export function isAtLeastAsStrict(label: string, text: string, other: string): boolean {
  const [value, bound] = [text, other].map((each) => {
    const parsed = findSetting(label)?.type.parse(each);
    return parsed?.ok === true ? parsed.value : undefined;
  });
  if (Array.isArray(value) && Array.isArray(bound)) {
    const allowed = new Set(bound.map((entry) => JSON.stringify(entry)));
    return value.every((entry) => allowed.has(JSON.stringify(entry)));
  }
  return text === other || (amountOf(value) ?? Infinity) <= (amountOf(bound) ?? -Infinity);
}
