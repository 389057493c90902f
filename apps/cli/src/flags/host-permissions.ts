import { SwarmError } from '@skep/kernel';
import { HostPermission } from '@skep/model';

const VALID_PERMISSIONS = HostPermission.options.join(', ');

/** Parses a list of host permissions. @throws SwarmError `invalid_argument` that lists the valid ones. */
export function parseHostPermissions(text: string): readonly HostPermission[] {
  if (text === 'all' || text === 'none') {
    return text === 'all' ? HostPermission.options : [];
  }
  return text.split(',').map((word) => {
    const permission = HostPermission.safeParse(word.trim());
    if (!permission.success) {
      throw new SwarmError(
        'invalid_argument',
        `unknown permission "${word}"; use all, none, or a comma-separated list of ${VALID_PERMISSIONS}`,
      );
    }
    return permission.data;
  });
}
