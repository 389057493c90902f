import { millisecondsOf } from '@skep/model/log-search';

export { millisecondsOf };

export function isoTime(tsNs: string): string {
  const ms = millisecondsOf(tsNs);
  return Number.isFinite(ms) && ms > 0 ? new Date(ms).toISOString() : '';
}
