import type { Service } from '@skep/model';
import { ALLOW_METADATA_LABEL } from '@skep/model/cloud-metadata';
import { settingValue } from '@skep/model/settings';
import type { WireEgress } from '@skep/wire';

/** Returns the limits on the outbound traffic of a service's tasks. They follow the service, so a change replaces no task. */
export function egressOf(service: Service | undefined): WireEgress | undefined {
  return service?.hasSafeDefaults === true
    ? { allowsMetadata: settingValue(service.spec.labels, ALLOW_METADATA_LABEL) === 'true' }
    : undefined;
}
