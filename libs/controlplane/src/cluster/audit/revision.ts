import { isDeepEqual } from '@skep/kernel';
import type { Service } from '@skep/model';

/**
 * Returns the revision number of a spec in the history, or undefined if nothing changed. An in-place change creates no
 * tasks and keeps the spec version, but is still a revision.
 */
export function revisionOf(service: Service, logIndex: number): number | undefined {
  const { specVersion, previousSpec, previousSpecVersion } = service;
  if (previousSpecVersion !== specVersion) {
    return specVersion;
  }
  return isDeepEqual(previousSpec, service.spec) ? undefined : Math.max(logIndex, specVersion) + 1;
}
