import { formatHostPort, parseHostPort } from '@skep/kernel';
import type { ManagerAddress } from '@skep/wire';

/** A manager's response to `findLeader`. */
export interface LeaderResponse {
  readonly leaderAddr?: string | undefined;
  readonly managers: readonly ManagerAddress[];
}

export interface LeaderSearch {
  readonly addrs: readonly string[];
  /** Queries one manager. Rejects if it is unreachable. */
  readonly query: (addr: string, signal: AbortSignal) => Promise<LeaderResponse>;
  /** Whether a response ends the search. Other responses only provide a manager list. */
  readonly isConclusive: (response: LeaderResponse) => boolean;
  /** Ends the search with the best response so far. */
  readonly signal: AbortSignal;
}

/** Maximum number of peers to query at once. */
const HOSTS_MAX = 8;
const MANAGER_PORT = 2377;

/**
 * Returns peer addresses to try if all known managers were replaced while this node was offline. Assumes the same
 * manager port. `random` in [0, 1) rotates the list, so that retries eventually cover all peers.
 */
export function fallbackAddresses(
  managers: readonly ManagerAddress[],
  hosts: readonly string[],
  random: number,
): string[] {
  const [parsed] = managers.map(({ addr }) => parseHostPort(addr));
  const port = parsed?.ok === true ? (parsed.value.port ?? MANAGER_PORT) : MANAGER_PORT;
  const first = Math.floor(random * hosts.length);
  const rotated = [...hosts.slice(first), ...hosts.slice(0, first)];
  return rotated.slice(0, HOSTS_MAX).map((host) => formatHostPort(host, port));
}

/**
 * Queries all managers in parallel, so that an unreachable one does not delay the others. Returns the first conclusive
 * response, otherwise the first response, otherwise undefined.
 */
export async function searchLeader({
  addrs,
  query,
  isConclusive,
  signal,
}: LeaderSearch): Promise<LeaderResponse | undefined> {
  const others = new AbortController();
  const combined = AbortSignal.any([signal, others.signal]);
  let best: LeaderResponse | undefined;
  const requests = addrs.map(async (addr) => {
    const response = await query(addr, combined);
    if (isConclusive(response)) {
      return response;
    }
    best ??= response;
    throw new Error(`${addr} reported no other leader`);
  });
  try {
    return await Promise.any(requests);
  } catch {
    // No manager reported a usable leader, but the manager list may still be new.
    return best;
  } finally {
    others.abort();
  }
}
