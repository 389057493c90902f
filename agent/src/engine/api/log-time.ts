/** Converts an RFC 3339 timestamp with up to nine fractional digits to nanoseconds since the epoch. */
export function toEpochNanoseconds(timestamp: string): string {
  const match = /^(.*?)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)$/.exec(timestamp);
  const seconds = Math.floor(Date.parse(`${match?.[1] ?? ''}${match?.[3] ?? ''}`) / 1000);
  if (Number.isNaN(seconds)) {
    return '0';
  }
  return `${String(seconds)}${(match?.[2] ?? '').padEnd(9, '0')}`;
}
