import { isDeepEqual } from '@skep/kernel';
import type { Service } from '@skep/model';

/**
 * The number of a spec in the history. Changes in place make no new tasks and keep the version of those that run, but
 * are versions for people all the same; undefined when nothing changed.
 */
export function revisionOf(service: Service, logIndex: number): number | undefined {
  const { specVersion, previousSpec, previousSpecVersion } = service;
  if (previousSpecVersion !== specVersion) {
    return specVersion;
  }
  return isDeepEqual(previousSpec, service.spec) ? undefined : Math.max(logIndex, specVersion) + 1;
}
