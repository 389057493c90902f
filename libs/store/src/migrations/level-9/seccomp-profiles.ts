import { decodeBase64, isBase64 } from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';

import type { MigrationStep } from '../migration.ts';

/**
 * Up to 0.2.0, a seccomp profile from a Docker client was stored in base64. No container can start with such a profile, so
 * the change stops nothing.
 */
export const seccompProfiles: MigrationStep = {
  convert: {
    service(service) {
      const spec = decoded(service.spec);
      const previousSpec = service.previousSpec && decoded(service.previousSpec);
      return spec === service.spec && previousSpec === service.previousSpec
        ? service
        : { ...service, spec, ...(previousSpec && { previousSpec }) };
    },
  },
};

function decoded(spec: ServiceSpec): ServiceSpec {
  const { container } = spec.task;
  const { privileges } = container;
  if (privileges?.seccomp?.profile === undefined || !isBase64(privileges.seccomp.profile)) {
    return spec;
  }
  const bytes = decodeBase64(privileges.seccomp.profile, 'seccomp.profile');
  const seccomp = { ...privileges.seccomp, profile: new TextDecoder().decode(bytes) };
  return {
    ...spec,
    task: { ...spec.task, container: { ...container, privileges: { ...privileges, seccomp } } },
  };
}
