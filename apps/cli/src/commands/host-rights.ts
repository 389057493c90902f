import { SwarmError } from '@skep/kernel';
import { HostRight } from '@skep/model';

const VALID_PERMISSIONS = HostRight.options.join(', ');

/** Parses a list of host permissions. @throws SwarmError `invalid_argument` that lists the valid ones. */
export function parseHostPermissions(text: string): readonly HostRight[] {
  if (text === 'all' || text === 'none') {
    return text === 'all' ? HostRight.options : [];
  }
  return text.split(',').map((word) => {
    const permission = HostRight.safeParse(word.trim());
    if (!permission.success) {
      throw new SwarmError(
        'invalid_argument',
        `unknown permission "${word}"; use all, none, or a comma-separated list of ${VALID_PERMISSIONS}`,
      );
    }
    return permission.data;
  });
}
