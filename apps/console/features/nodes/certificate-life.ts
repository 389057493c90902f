/** Nodes renew their certificates long before only this fraction of the lifetime remains. Managers also alert on it. */
const PART_LEFT_MIN = 0.25;

interface Span {
  readonly issuedAtMs: number;
  readonly expiresAtMs: number;
}

/** Classifies a certificate. `late` means that it is valid but its renewal is overdue. */
export function certificateLife({ issuedAtMs, expiresAtMs }: Span, nowMs: number): 'good' | 'late' | 'ended' {
  const leftMs = expiresAtMs - nowMs;
  if (leftMs <= 0) {
    return 'ended';
  }
  return leftMs < (expiresAtMs - issuedAtMs) * PART_LEFT_MIN ? 'late' : 'good';
}
