import type { z } from 'zod';

/**
 * Reports whether a validation issue can come from a newer manager: an added key, enum value or union member, or a
 * value outside this version's limits. A missing field or a field of another type cannot. The parse needs
 * `reportInput`.
 */
export function isNewerValue(issue: z.core.$ZodIssue): boolean {
  switch (issue.code) {
    case 'invalid_type':
      return false;
    case 'invalid_value':
      return issue.values.some((known) => typeof known === typeof issue.input);
    case 'invalid_union':
      return issue.discriminator === undefined
        ? issue.errors.some((member) => member.every(isNewerValue))
        : typeof (issue.input as Readonly<Record<string, unknown>>)[issue.discriminator] === 'string';
    case 'invalid_key':
    case 'invalid_element':
      return issue.issues.every(isNewerValue);
    case 'unrecognized_keys':
    case 'invalid_format':
    case 'too_big':
    case 'too_small':
    case 'not_multiple_of':
    case 'custom':
      return true;
  }
}
