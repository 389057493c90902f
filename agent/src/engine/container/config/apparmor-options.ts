import type { SecurityConfig } from '../../api/container-config.ts';
import type { EngineContext } from '../../context/engine-context.ts';
import type { ProfileRequest } from '../../runtime/apparmor.ts';
import { parseSecurityOptions } from '../../spec/oci-spec.ts';

/** Returns the AppArmor profile that a container's security options request. */
export function profileRequest(security: SecurityConfig = {}): ProfileRequest {
  const options = parseSecurityOptions(security);
  return {
    requested: options.ok ? options.value.appArmor : undefined,
    isPrivileged: security.privileged ?? false,
  };
}

/**
 * Loads and returns the AppArmor profile for a start. Returns undefined without AppArmor, even if the container names a
 * profile: the host may have had AppArmor when the container was created.
 */
export function prepareProfile({ appArmor }: EngineContext, security?: SecurityConfig): string | undefined {
  const request = profileRequest(security);
  if (appArmor.isEnabled) {
    appArmor.requireProfile(request);
  }
  const profile = appArmor.nameOf(request);
  appArmor.ensureLoaded(profile);
  return profile;
}
