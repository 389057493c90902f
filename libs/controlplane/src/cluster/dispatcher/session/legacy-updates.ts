import { ACCESS_ENTRIES_MAX } from '@skep/orchestrator';
import type { AssignmentChange } from '@skep/wire';

/** The maximum of secret and config bytes that are sent together with other changes. */
const PAYLOAD_BYTES_MAX = 1024 * 1024;

/**
 * Splits changes into several updates, for an agent that needs each update in one frame. Large secrets and configs follow
 * one by one, and the agent holds a task until they arrive. A proxy must never see a partial set of routes. If their
 * users do not fit, the routes therefore come first without users, and reject requests until those follow.
 */
export function splitLegacyUpdate(changes: readonly AssignmentChange[]): AssignmentChange[][] {
  const ifAbove = (max: number, sizeOf: (change: AssignmentChange) => number): AssignmentChange[] =>
    changes.reduce((sum, change) => sum + sizeOf(change), 0) > max
      ? changes.filter((change) => sizeOf(change) > 0)
      : [];
  const deferred = new Set([
    ...ifAbove(ACCESS_ENTRIES_MAX, userCountOf),
    ...ifAbove(PAYLOAD_BYTES_MAX, payloadBytesOf),
  ]);
  const head = changes.flatMap((change) => (deferred.has(change) ? placeholdersOf(change) : [change]));
  return [head, ...[...deferred].map((change) => [change])];
}

function payloadBytesOf(change: AssignmentChange): number {
  return change.op === 'put' && (change.kind === 'secret' || change.kind === 'config')
    ? change.value.data.byteLength
    : 0;
}

function userCountOf(change: AssignmentChange): number {
  return change.op === 'put' && change.kind === 'routes'
    ? change.value.routes.reduce((sum, { userDigests = [] }) => sum + userDigests.length, 0)
    : 0;
}

function placeholdersOf(change: AssignmentChange): AssignmentChange[] {
  if (change.op !== 'put' || change.kind !== 'routes') {
    return [];
  }
  const routes = change.value.routes.map(({ userDigests: _deferred, ...route }) => route);
  return [{ ...change, value: { ...change.value, routes } }];
}
