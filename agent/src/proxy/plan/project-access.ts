import { requireIp } from '@skep/kernel';
import { CONSOLE_ROUTE_ID, DEFAULT_PROJECT, authServicesOf, routeIdOf } from '@skep/model';
import { allowsProject } from '@skep/model/network-policy';
import type { WireRoutes } from '@skep/wire';

import { TAGGED_CLIENTS, projectTags, taggedAddress } from '../../network/state/isolation.ts';
import { trialIdOf, type BackendSlots } from './backend-slots.ts';
import type { ServedClaim } from './route-map.ts';
import { field, isListed } from './rule-terms.ts';

/*
 * While projects exist, the host's rules give a container's connection a source address that identifies its project. A
 * frontend exchanges it with the destination, so that allow lists, logs and tasks see an address of the node.
 */

/** Matches a container's connection before {@link UNTAG_RULES}. */
export const HAS_TAGGED_SOURCE = `{ src ${TAGGED_CLIENTS} }`;

/** The same afterwards, also in the frontend that the connection is passed to. */
export const IS_CONTAINER = `{ dst ${TAGGED_CLIENTS} }`;

export const UNTAG_RULES: readonly string[] = [
  `tcp-request session set-var(sess.tag) src if ${HAS_TAGGED_SOURCE}`,
  'tcp-request session set-src dst if { var(sess.tag) -m found }',
  'tcp-request session set-dst var(sess.tag) if { var(sess.tag) -m found }',
];

/** Returns rules that deny a container whose project may not use the route. A redirect has no backend, and is public. */
export function callerRules(directive: string, deny: string): string[] {
  return [
    `${directive} set-var(txn.backend) ${field('backend')} if ${IS_CONTAINER}`,
    `${directive} set-var(txn.caller) dst,hex if ${IS_CONTAINER}`,
    `${deny} if { var(txn.backend) -m len 1: } !${isListed('caller', 'backend', 'caller')}`,
  ];
}

function accessOf({ id, access }: WireRoutes): NonNullable<WireRoutes['access']> {
  return access ?? { project: DEFAULT_PROJECT, allowProjects: id === CONSOLE_ROUTE_ID ? ['*'] : [] };
}

const ANY_CALLER = '';

const callerKey = (address: string): string => `${requireIp(address).value.toString(16).toUpperCase()}/`;

/** Returns the lines of the route map for {@link callerRules}. */
export function callerEntries(
  claims: readonly ServedClaim[],
  slots: BackendSlots['byRoute'],
  projects: readonly string[],
): string[] {
  const tags = projectTags(projects);
  const keysOf = (name: string): string[] => {
    const tag = tags.get(name);
    return name === '*' ? [ANY_CALLER] : tag === undefined ? [] : [callerKey(taggedAddress(tag))];
  };
  const lines = (projects.length === 0 ? [] : claims).flatMap(({ owner, route }) => {
    const routeId = routeIdOf(owner.id, route.name);
    const { project, allowProjects = [] } = accessOf(owner);
    const keys = [project, ...allowProjects].flatMap(keysOf);
    return [routeId, trialIdOf(routeId)]
      .flatMap((id) => slots[id] ?? [])
      .flatMap(({ backend }) => keys.map((key) => `/caller/${backend}/${key} yes`));
  });
  return [...new Set(lines)];
}

interface CallerPlan {
  readonly map: readonly string[];
  readonly servers: Readonly<Record<string, object>>;
}

/** Whether the container with this address may no longer use a server. */
export type RevokedCheck = (server: string, address: string) => boolean;

/** Returns the keys of the projects that may use each server. Unlike a backend, a server keeps its name in a reload. */
function callersByServer({ map, servers }: CallerPlan): Map<string, Set<string>> {
  const callers = new Map<string, Set<string>>();
  for (const line of map.filter((each) => each.startsWith('/caller/'))) {
    const [, backend = '', key = ''] = /^\/caller\/([^/]*)\/(\S*)/.exec(line) ?? [];
    for (const server of Object.keys(servers[backend] ?? {})) {
      callers.set(server, (callers.get(server) ?? new Set<string>()).add(key));
    }
  }
  return callers;
}

/** Returns undefined if no project loses access to a server. */
export function revokedAccess(before: CallerPlan, after: CallerPlan): RevokedCheck | undefined {
  const had = callersByServer(before);
  const narrowed = new Map(
    [...callersByServer(after)].filter(
      ([server, keys]) => !keys.has(ANY_CALLER) && [...(had.get(server) ?? [])].some((key) => !keys.has(key)),
    ),
  );
  const prefix = taggedAddress(0).replace(/0\.0$/, '');
  return narrowed.size === 0
    ? undefined
    : (server, address) =>
        address.startsWith(prefix) && narrowed.get(server)?.has(callerKey(address)) === false;
}

/** Closes each route whose `forward-auth` names a domain that its project may not use. Its clients would reach that domain. */
export function withPermittedAuth(claims: readonly ServedClaim[]): ServedClaim[] {
  const services = authServicesOf(claims);
  return claims.map((claim) => {
    const service = services.get(claim.route.forwardAuth ?? '');
    const access = service && accessOf(service.owner);
    return access === undefined ||
      allowsProject(access.project, access.allowProjects, accessOf(claim.owner).project)
      ? claim
      : { ...claim, route: { ...claim.route, allow: ['none'] } };
  });
}
