export function millisecondsOf(tsNs: string): number {
  return Number(tsNs.slice(0, -6));
}

export function isoTime(tsNs: string): string {
  const ms = millisecondsOf(tsNs);
  return Number.isFinite(ms) && ms > 0 ? new Date(ms).toISOString() : '';
}
