/** How long a manager that started with an expired certificate accepts expired certificates of its peers. */
const GRACE_MS = 3_600_000;

/**
 * Whether to accept members with expired certificates. After a long outage of all managers, renewal needs a leader, and
 * an election needs connections. A cluster with a leader does not need this exception. A certificate that is not yet
 * valid counts as expired.
 */
export function acceptsExpiredMembers(facts: {
  readonly hasQuorum: boolean;
  /** This manager started with an expired certificate, so others may still have to renew theirs. */
  readonly wasExpired: boolean;
  readonly upMs: number;
}): boolean {
  return !facts.hasQuorum || (facts.wasExpired && facts.upMs < GRACE_MS);
}
