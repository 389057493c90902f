import coerce from 'semver/functions/coerce.js';
import satisfies from 'semver/functions/satisfies.js';

/**
 * Whether the version of a program or of the kernel is at least `minimum`, such as `1.8` or `2.0.23`. A suffix such as
 * `-rc1` or `+ds1` is ignored. Returns undefined if `version` does not start with a number.
 */
export function isVersionAtLeast(version: string | undefined, minimum: string): boolean | undefined {
  const parsed = /^\d/.test(version ?? '') ? coerce(version, { loose: true }) : null;
  return parsed === null ? undefined : satisfies(parsed, `>=${minimum}`);
}
