import { fail, type Result } from '@skep/kernel';

/** What somebody gave for a repository cannot be taken; `path` is its field in the request. */
export function refusedField(path: string, message: string): Result<never> {
  return fail('invalid_argument', message, { fields: [{ path, code: 'invalid', message }] });
}
