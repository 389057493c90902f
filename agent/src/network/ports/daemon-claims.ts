/** Decides which ports stay reserved for the host's daemons, so that a daemon gets its port back after a restart. */
import { reservedPort, type ReservedPort } from '@skep/model/reserved-ports';

import type { HostListener, ListenAddress } from './host-listeners.ts';

export interface DaemonClaim extends ListenAddress {
  readonly purpose: 'ssh' | 'process';
  /** The monotonic time since which the daemon has not been listening. */
  readonly missingSinceMs?: number | undefined;
}

export interface ClaimInput {
  readonly listeners: readonly HostListener[];
  /** The addresses of an SSH server that is enabled in systemd. */
  readonly configuredSsh: readonly ListenAddress[];
  /** The ports (`tcp/8080`) that a service has found in use. */
  readonly contested: ReadonlySet<string>;
  readonly takeoverDelayMs: number;
  readonly nowMs: number;
}

/** How long a stopped SSH server that systemd would not start keeps its port. */
const SSH_STOPPED_MS = 300_000;
/** The same while SSH is served on another port or address. The port was probably removed from the configuration. */
const SSH_REDUCED_MS = 60_000;

export const portKeyOf = ({ protocol, port }: ListenAddress): string => `${protocol}/${String(port)}`;
const idOf = (one: ListenAddress): string => `${portKeyOf(one)}/${one.address ?? ''}`;

/** An SSH server claims all its ports. Another daemon claims only those that a service has tried to publish. */
export function nextClaims(previous: readonly DaemonClaim[], input: ClaimInput): DaemonClaim[] {
  const { listeners, configuredSsh, takeoverDelayMs, nowMs } = input;
  const contested = new Set([...input.contested, ...previous.map(portKeyOf)]);
  const sshPorts = new Set(configuredSsh.map(portKeyOf));
  const current = new Map<string, DaemonClaim>();
  for (const { daemon, ...socket } of listeners) {
    if (daemon === 'ssh' || (daemon === 'systemd' && sshPorts.has(portKeyOf(socket)))) {
      current.set(idOf(socket), { ...socket, purpose: 'ssh' });
    } else if (takeoverDelayMs > 0 && contested.has(portKeyOf(socket))) {
      current.set(idOf(socket), { ...socket, purpose: 'process' });
    }
  }
  const holdMs = {
    process: takeoverDelayMs,
    ssh: sshHoldMs(previous, [...current.values()], sshPorts.size > 0),
  };
  const missing = previous
    .filter((claim) => !current.has(idOf(claim)))
    .map((claim) => ({ ...claim, missingSinceMs: claim.missingSinceMs ?? nowMs }))
    .filter(({ purpose, missingSinceMs }) => nowMs - missingSinceMs < holdMs[purpose]);
  return [...current.values(), ...missing].sort((a, b) => (idOf(a) < idOf(b) ? -1 : 1));
}

function sshHoldMs(
  previous: readonly DaemonClaim[],
  current: readonly DaemonClaim[],
  isEnabled: boolean,
): number {
  const listening = current.filter(({ purpose }) => purpose === 'ssh');
  if (listening.length === 0) {
    return isEnabled ? Number.POSITIVE_INFINITY : SSH_STOPPED_MS;
  }
  const hasMoved = listening.every(({ port }) => !previous.some((claim) => claim.port === port));
  return hasMoved ? 0 : SSH_REDUCED_MS;
}

/** The SSH server's configuration counts only until it has been seen listening, because its flags can override it. */
export function claimedPorts(
  claims: readonly DaemonClaim[],
  configuredSsh: readonly ListenAddress[],
): ReservedPort[] {
  const expected = claims.some(({ purpose }) => purpose === 'ssh') ? [] : configuredSsh;
  return [...expected.map((one): DaemonClaim => ({ ...one, purpose: 'ssh' })), ...claims].map(
    ({ purpose, protocol, port, address }) => reservedPort(purpose, protocol, port, address),
  );
}
