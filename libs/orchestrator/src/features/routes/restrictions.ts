// Keeps the restrictions of a service through the changes that do not remove them explicitly.
import { SwarmError, defined, sha256Hex } from '@skep/kernel';
import type { Labels, Service, ServiceSpec } from '@skep/model';
import { formatDomain } from '@skep/model/domain-name';
import {
  isAtLeastAsStrict,
  isRestriction,
  mapRestrictions,
  optionLabelsOf,
  restrictionsOf,
  type MappedRestriction,
} from '@skep/model/restrictions';
import { hasImplicitPort, isRouteLabel, parseRoutes, routeLabelOf, routesOf } from '@skep/model/route-labels';

import { basicAuthReferenceOf } from './basic-auth-users.ts';
import { accessOptionsOf, ownBypassesOf } from './bypasses.ts';

type Declarations = NonNullable<Service['declaredRestrictions']>;
type Restricted = Pick<Service, 'spec' | 'declaredRestrictions'>;

/** Where a complete spec comes from, if it is not an edit of the current one. */
type SpecOrigin = keyof Declarations | 'rollback';

const digestOf = (text: string): string => sha256Hex(new TextEncoder().encode(text)).slice(0, 16);

/** Returns `Service.declaredRestrictions` after `origin` has deployed `spec`. */
export function declareRestrictions(
  current: Service['declaredRestrictions'],
  origin: keyof Declarations,
  { labels }: ServiceSpec,
): Service['declaredRestrictions'] {
  const entries = restrictionsOf(labels).map(([label, text]) => [label, digestOf(text)] as const);
  const next = defined<Declarations>({
    ...current,
    [origin]: entries.length === 0 ? undefined : Object.fromEntries(entries),
  });
  return Object.keys(next).length === 0 ? undefined : next;
}

/** Whether the new spec decides about a restriction: a three-way merge with what its origin declared last time. */
function yieldsTo(
  { label, text, successor }: MappedRestriction,
  next: string | undefined,
  { file = {}, client = {} }: Declarations,
  origin: SpecOrigin,
): boolean {
  if (next === undefined || !isRestriction(successor, next)) {
    // A Docker client does not send `x-skep`, so a setting of the stack's file may only seem to be gone.
    return origin === 'file' ? label in file : origin === 'client' && label in client && !(label in file);
  }
  const declared = origin === 'rollback' ? [file[label], client[label]] : [{ file, client }[origin][label]];
  const isRedeclared = origin !== 'rollback' && !declared.includes(digestOf(next));
  return isRedeclared || declared.includes(digestOf(text)) || isAtLeastAsStrict(label, next, text);
}

/** Adds restrictions of `from` to a spec, with their options and secrets. */
function withRestrictions(
  spec: ServiceSpec,
  from: ServiceSpec,
  kept: readonly MappedRestriction[],
): ServiceSpec {
  const labels: Record<string, string> = { ...spec.labels };
  for (const { label, text, successor } of kept) {
    const options = optionLabelsOf(successor);
    optionLabelsOf(label).forEach((option, index) => {
      const [name = '', value] = [options[index], from.labels?.[option]];
      // A file may prepare the options of a switch that it leaves off.
      if (value !== undefined && (isRestriction(successor, spec.labels?.[successor]) || !(name in labels))) {
        labels[name] = value;
      }
    });
    labels[successor] = text;
  }
  return kept.length === 0 ? spec : withPasswords({ ...spec, labels }, from);
}

function withPasswords(spec: ServiceSpec, from: ServiceSpec): ServiceSpec {
  const missing = routesOf(spec)
    .filter((route) => basicAuthReferenceOf(spec, route) === undefined)
    .flatMap((route) => basicAuthReferenceOf(from, route) ?? []);
  const { container } = spec.task;
  const secrets = [...(container.secrets ?? []), ...new Set(missing)];
  return missing.length === 0
    ? spec
    : { ...spec, task: { ...spec.task, container: { ...container, secrets } } };
}

/**
 * Closes the ways around a restriction that a rollback would open, because it cannot be rejected. A port is left out, and a
 * route gets the restriction too.
 */
function withoutNewBypasses(spec: ServiceSpec, current: ServiceSpec): ServiceSpec {
  if (!routesOf(current).some((route) => accessOptionsOf(route).length > 0)) {
    return spec;
  }
  const domains = new Set(domainsOf(current));
  const targets = new Set(current.endpoint?.ports?.map(({ targetPort }) => targetPort));
  const added = ownBypassesOf(spec).filter(({ via }) =>
    'targetPort' in via
      ? !targets.has(via.targetPort)
      : !via.domains.some((each) => domains.has(formatDomain(each))),
  );
  const extended = added.flatMap(({ route, via }) =>
    ('targetPort' in via ? [] : accessOptionsOf(route)).map((option) => {
      const label = routeLabelOf(route.name, option);
      return { label, text: spec.labels?.[label] ?? '', successor: routeLabelOf(via.name ?? '', option) };
    }),
  );
  const ports = spec.endpoint?.ports?.filter((port) => !added.some(({ via }) => via === port));
  const closed = withRestrictions(spec, spec, extended);
  if (ports?.length === spec.endpoint?.ports?.length) {
    return closed;
  }
  // A route can take its port from the published one.
  const routePorts = routesOf(spec)
    .filter((route) => !hasImplicitPort(spec, route))
    .map(({ name, port }) => [routeLabelOf(name, 'port'), String(port)] as const);
  return {
    ...closed,
    labels: { ...closed.labels, ...Object.fromEntries(routePorts) },
    endpoint: { ...spec.endpoint, ports },
  };
}

const routeLabelsOf = ({ labels = {} }: ServiceSpec, isRoute: boolean): Labels =>
  Object.fromEntries(Object.entries(labels).filter(([label]) => isRouteLabel(label) === isRoute));

/**
 * Returns `spec` with the restrictions of a service that it would otherwise drop or loosen by accident. A deploy removes
 * only what its own previous deploy declared, and a rollback removes nothing.
 * @throws SwarmError `invalid_argument` if a route of a deploy cannot have a restriction that stays.
 */
export function keepRestrictions(
  { spec: current, declaredRestrictions = {} }: Restricted,
  spec: ServiceSpec,
  origin: SpecOrigin,
  isCandidate: (restriction: MappedRestriction) => boolean = () => true,
): ServiceSpec {
  const kept = mapRestrictions(current, spec)
    .filter(isCandidate)
    .filter((each) => !yieldsTo(each, spec.labels?.[each.successor], declaredRestrictions, origin));
  const restricted = withRestrictions(spec, current, kept);
  const merged = origin === 'rollback' ? withoutNewBypasses(restricted, current) : restricted;
  const parsed = merged !== spec && routesOf(spec).length > 0 ? parseRoutes(merged) : undefined;
  if (parsed?.ok !== false) {
    return merged;
  }
  if (origin === 'rollback') {
    const labels = { ...routeLabelsOf(merged, false), ...routeLabelsOf(current, true) };
    return withPasswords({ ...merged, labels }, current);
  }
  const label = kept.find(({ successor }) => successor === parsed.label)?.label ?? parsed.label;
  const message = `${spec.name} keeps its restriction ${label}, which does not fit the new route (${parsed.problem}); ${removalAdvice(current.name, label)}`;
  const fields = [{ path: `labels.${parsed.label}`, code: 'invalid', message }];
  throw new SwarmError('invalid_argument', message, { fields });
}

const removalAdvice = (service: string, label: string): string =>
  `to remove it, run "swarm service update --label-rm ${label} ${service}"`;

const domainsOf = (spec: ServiceSpec): string[] =>
  routesOf(spec).flatMap(({ domains }) => domains.map(formatDomain));

export function servicesByRestrictedDomain(services: Iterable<Service>): Map<string, Service> {
  const restricted = [...services].filter(({ spec }) => restrictionsOf(spec.labels).length > 0);
  return new Map(restricted.flatMap((service) => domainsOf(service.spec).map((domain) => [domain, service])));
}

/** Like {@link keepRestrictions}, for the domains that `spec` takes over from other services, as after a rename. */
export function inheritRestrictions(
  owners: ReadonlyMap<string, Service>,
  spec: ServiceSpec,
  origin: SpecOrigin,
): ServiceSpec {
  let result = spec;
  for (const { name, domains } of owners.size === 0 ? [] : routesOf(spec)) {
    for (const owner of new Set(domains.flatMap((domain) => owners.get(formatDomain(domain)) ?? []))) {
      const names = new Set(domains.map(formatDomain));
      const sources = routesOf(owner.spec).filter((route) =>
        route.domains.some((each) => names.has(formatDomain(each))),
      );
      const isInherited = ({ label, successor }: MappedRestriction): boolean =>
        successor.startsWith(`${routeLabelOf(name)}.`) &&
        sources.some((route) => label.startsWith(`${routeLabelOf(route.name)}.`));
      result = owner.spec.name === spec.name ? result : keepRestrictions(owner, result, origin, isInherited);
    }
  }
  return result;
}

/** Returns the spec that the rollback of a service to `target` gets, and the service's declarations afterwards. */
export function restrictedRollback(service: Restricted, target: ServiceSpec): Restricted {
  const spec = keepRestrictions(service, target, 'rollback');
  const { declaredRestrictions } = service;
  // A declared value that returns to an earlier one is still not a manual change, so the next deploy replaces it.
  const followed = (declared: Labels | undefined): Labels | undefined =>
    declared && {
      ...declared,
      ...Object.fromEntries(
        mapRestrictions(service.spec, spec)
          .filter(({ label, text }) => declared[label] === digestOf(text))
          .map(({ successor }) => [successor, digestOf(spec.labels?.[successor] ?? '')]),
      ),
    };
  return {
    spec,
    declaredRestrictions:
      declaredRestrictions &&
      defined({ file: followed(declaredRestrictions.file), client: followed(declaredRestrictions.client) }),
  };
}

/** Describes the restrictions that a service has although the spec that was written lacks them, with the remedy. */
export function keptRestrictionWarnings(written: ServiceSpec, stored: ServiceSpec): string[] {
  return restrictionsOf(stored.labels)
    .filter(([label, text]) => written.labels?.[label] !== text)
    .map(([label]) => `${stored.name} keeps its restriction ${label}; ${removalAdvice(stored.name, label)}`);
}
