import { SwarmError } from '@skep/kernel';

/** A legacy link: another container and its alias. */
export interface Link {
  readonly target: string;
  readonly alias: string;
}

/** Parses `name` or `name:alias`, as in `--link` and Compose files. @throws SwarmError `invalid_argument`. */
export function parseLink(text: string): Link {
  const [target = '', alias = target, ...more] = text.split(':');
  if (target === '' || alias === '' || more.length > 0) {
    throw new SwarmError('invalid_argument', `bad format for links: ${text.slice(0, 80)}`);
  }
  return { target: target.replace(/^\//, ''), alias: alias.split('/').at(-1) ?? alias };
}
