import type { Service, ServiceSpec } from '@skep/model';

import { imageDigestOf } from './image-digests.ts';

const DIGESTS_MAX = 20;

/**
 * Returns the fields that a rollback to `restored` changes besides the spec. The digest is recorded in the entry of the
 * rollback, so that no later leader can miss it.
 */
export function rollbackRecord(service: Service, restored: ServiceSpec): Pick<Service, 'redeploy'> {
  const from = imageDigestOf(service);
  const to = imageDigestOf(service, restored);
  if (from === undefined || from === to) {
    return {};
  }
  const others = (service.redeploy?.rolledBackDigests ?? []).filter((each) => each !== from && each !== to);
  return { redeploy: { ...service.redeploy, rolledBackDigests: [from, ...others].slice(0, DIGESTS_MAX) } };
}
