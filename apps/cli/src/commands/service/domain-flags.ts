import { SwarmError, defined, unwrap } from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';
import { formatDomain, parseDomain, type Domain } from '@skep/model/domain-name';
import { DOMAIN_LABEL, isRouteLabel, routeLabelOf, routesOf } from '@skep/model/route-labels';

import { splitPair } from '../../flags/parse.ts';

interface Change {
  readonly add: readonly string[];
  readonly remove: readonly string[];
}

const parseDomains = (texts: readonly string[]): Domain[] =>
  texts.flatMap((text) => text.split(',')).map((text) => unwrap(parseDomain(text.trim())));

function withLabels(spec: ServiceSpec, labels: ReadonlyMap<string, string>): ServiceSpec {
  return defined({ ...spec, labels: labels.size === 0 ? undefined : Object.fromEntries(labels) });
}

/** Adds domains to the default route, and removes them from any route. A route goes away with its last domain. */
export function changeDomains(spec: ServiceSpec, change: Change): ServiceSpec {
  const given = parseDomains(change.add);
  const [added, removed] = [given.map(formatDomain), parseDomains(change.remove).map(formatDomain)];
  // Without the options, so that an invalid one does not hide the domains.
  const lists = Object.entries(spec.labels ?? {}).filter(([key]) => !key.includes('.', DOMAIN_LABEL.length));
  const parsed = routesOf({ labels: Object.fromEntries(lists) });
  const routes = new Map(parsed.map(({ name, domains }) => [name, domains.map(formatDomain)]));
  const spellings = new Map(
    [...parsed.flatMap(({ domains }) => domains), ...given].map(({ host, path, spelling = path }) => [
      host + path,
      host + spelling,
    ]),
  );
  const current = [...routes.values()].flat();
  for (const domain of removed.filter((each) => !current.includes(each))) {
    const known =
      current.length === 0 ? 'it has no domains' : `its domains are ${current.slice(0, 10).join(', ')}`;
    throw new SwarmError(
      'invalid_argument',
      `--domain-rm: ${domain} is not a domain of ${spec.name}; ${known}`,
    );
  }
  routes.set('', [
    ...new Set([...(routes.get('') ?? []), ...added.filter((each) => !current.includes(each))]),
  ]);
  const labels = new Map(Object.entries(spec.labels ?? {}));
  for (const [name, domains] of routes) {
    const label = routeLabelOf(name);
    const kept = domains.filter((domain) => !removed.includes(domain) || added.includes(domain));
    if (kept.length > 0) {
      labels.set(label, kept.map((domain) => spellings.get(domain)).join(','));
    } else if (domains.length > 0) {
      [...labels.keys()]
        .filter((key) => key === label || key.startsWith(`${label}.`))
        .forEach((key) => labels.delete(key));
    }
  }
  return withLabels(spec, labels);
}

/** Sets and removes options of the default route. A name without a value means `true`. The manager validates them. */
export function changeDomainOptions(spec: ServiceSpec, { add, remove }: Change): ServiceSpec {
  const labels = new Map(Object.entries(spec.labels ?? {}));
  for (const name of remove.filter((each) => !labels.delete(routeLabelOf('', each)))) {
    const set = [...labels.keys()].filter((key) => isRouteLabel(key) && key.startsWith(`${DOMAIN_LABEL}.`));
    const known = set.map((key) => key.slice(DOMAIN_LABEL.length + 1)).join(', ');
    throw new SwarmError(
      'invalid_argument',
      `--domain-opt-rm: ${name} is not set; ${known === '' ? 'no option is' : `use ${known}`}`,
    );
  }
  for (const [name, value = 'true'] of add.map((text) => splitPair(text))) {
    labels.set(routeLabelOf('', name), value);
  }
  return withLabels(spec, labels);
}
