/** Nodes renew their certificates long before only this fraction of the lifetime remains. Managers also alert on it. */
const REMAINING_FRACTION_MIN = 0.25;

interface Validity {
  readonly issuedAtMs: number;
  readonly expiresAtMs: number;
}

/** Classifies a certificate. `late` means that it is valid but its renewal is overdue. */
export function certificateStatus(
  { issuedAtMs, expiresAtMs }: Validity,
  nowMs: number,
): 'good' | 'late' | 'ended' {
  const remainingMs = expiresAtMs - nowMs;
  if (remainingMs <= 0) {
    return 'ended';
  }
  return remainingMs < (expiresAtMs - issuedAtMs) * REMAINING_FRACTION_MIN ? 'late' : 'good';
}
