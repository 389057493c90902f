import { formatHostPort, parseHostPort } from '@skep/kernel';
import type { ManagerAddress } from '@skep/wire';

/** A manager's response to `findLeader`. */
export interface LeaderAnswer {
  readonly leaderAddr?: string | undefined;
  readonly managers: readonly ManagerAddress[];
}

export interface LeaderSearch {
  readonly addrs: readonly string[];
  /** Queries one manager. Rejects if it is unreachable. */
  readonly ask: (addr: string, signal: AbortSignal) => Promise<LeaderAnswer>;
  /** Whether a response ends the search. Other responses only provide a manager list. */
  readonly isEnough: (answer: LeaderAnswer) => boolean;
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
export function otherPlaces(
  managers: readonly ManagerAddress[],
  hosts: readonly string[],
  random: number,
): string[] {
  const [known] = managers.map(({ addr }) => parseHostPort(addr));
  const port = known?.ok === true ? (known.value.port ?? MANAGER_PORT) : MANAGER_PORT;
  const first = Math.floor(random * hosts.length);
  const turned = [...hosts.slice(first), ...hosts.slice(0, first)];
  return turned.slice(0, HOSTS_MAX).map((host) => formatHostPort(host, port));
}

/**
 * Queries all managers in parallel, so that an unreachable one does not delay the others. Returns the first conclusive
 * response, otherwise the first response, otherwise undefined.
 */
export async function searchLeader({
  addrs,
  ask,
  isEnough,
  signal,
}: LeaderSearch): Promise<LeaderAnswer | undefined> {
  const others = new AbortController();
  const each = AbortSignal.any([signal, others.signal]);
  let best: LeaderAnswer | undefined;
  const asked = addrs.map(async (addr) => {
    const answer = await ask(addr, each);
    if (isEnough(answer)) {
      return answer;
    }
    best ??= answer;
    throw new Error(`${addr} reported no other leader`);
  });
  try {
    return await Promise.any(asked);
  } catch {
    // No manager reported a usable leader, but the manager list may still be new.
    return best;
  } finally {
    others.abort();
  }
}
