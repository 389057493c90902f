import { hash } from 'node:crypto';

import { parsePrefix } from '@skep/kernel';

import type { AssignedRoute, ProxyAssignment } from './proxy-input.ts';
import { RouteTexts } from './route-texts.ts';

/** The users, networks and origins of the routes. The ID of a list is its digest, so equal lists are in the map once. */
export class AccessLists {
  readonly texts = new RouteTexts();
  readonly #origins = new Map<string, readonly string[]>();
  readonly #assigned: ProxyAssignment['users'];
  readonly #users = new Map<string, readonly string[]>();
  readonly #networks = new Map<string, readonly string[]>();

  constructor(assigned: ProxyAssignment['users']) {
    this.#assigned = assigned;
  }

  /** Adds the lists of a route and returns their IDs. Without its users, a route rejects every request. */
  add({ allow, basicAuth, usersId = '' }: AssignedRoute): Record<'networks' | 'users', string | undefined> {
    const digests = this.#assigned.get(usersId)?.digests ?? [];
    return {
      networks: allow.length === 0 ? undefined : this.addNetworks(allow),
      users: basicAuth === undefined ? undefined : addList(this.#users, digests),
    };
  }

  addNetworks(networks: readonly string[]): string {
    return addList(this.#networks, networks);
  }

  addOrigins(origins: readonly string[]): string {
    return addList(this.#origins, origins);
  }

  /** Renders the lines of the route map on demand, because most plans do not change it. */
  *lines(): Generator<string, void> {
    yield* this.texts.lines();
    for (const [id, origins] of this.#origins) {
      yield* new Set(origins.map((origin) => `/origin/${id}/${hash('sha256', origin).toUpperCase()}/ yes`));
    }
    for (const [id, networks] of this.#networks) {
      yield* new Set(networks.flatMap((network) => networkKeys(network, id)).map((key) => `${key} yes`));
    }
    for (const [id, digests] of this.#users) {
      yield* digests
        .filter((digest) => /^[0-9a-f]+$/.test(digest))
        .map((digest) => `/user/${id}/${digest.toUpperCase()}/ yes`);
    }
  }
}

const listIds = new WeakMap<readonly string[], string>();

/** An ID has 132 bits, so a crafted list cannot collide with the list of another route. */
function addList(lists: Map<string, readonly string[]>, list: readonly string[]): string {
  const id = listIds.get(list) ?? hash('sha256', JSON.stringify(list), 'base64url').slice(0, 22);
  listIds.set(list, id);
  lists.set(id, list);
  return id;
}

/**
 * Converts a network to prefixes of an address in hexadecimal, since an IP map cannot include the list in its key. A
 * length that is not a multiple of four takes up to eight prefixes.
 */
function networkKeys(network: string, listId: string): string[] {
  const prefix = parsePrefix(network);
  if (prefix === undefined) {
    return [];
  }
  const { family, first, prefixLength } = prefix;
  const digits = Math.ceil(prefixLength / 4);
  const base = first >> BigInt((family === 4 ? 32 : 128) - 4 * digits);
  return Array.from({ length: 2 ** (4 * digits - prefixLength) }, (_, index) => {
    const hex = (base + BigInt(index)).toString(16).toUpperCase().padStart(digits, '0').slice(0, digits);
    return `/allow${String(family)}/${listId}/${hex}`;
  });
}
