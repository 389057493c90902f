import { SwarmError } from '@skep/kernel';
import { HostRight } from '@skep/model';

const KNOWN = HostRight.options.join(', ');

/** Parses a list of host permissions. @throws SwarmError `invalid_argument` that lists the valid ones. */
export function parseHostRights(text: string): readonly HostRight[] {
  if (text === 'all' || text === 'none') {
    return text === 'all' ? HostRight.options : [];
  }
  return text.split(',').map((word) => {
    const right = HostRight.safeParse(word.trim());
    if (!right.success) {
      throw new SwarmError(
        'invalid_argument',
        `unknown permission "${word}"; use all, none, or a comma-separated list of ${KNOWN}`,
      );
    }
    return right.data;
  });
}
