import { fail, type Result } from '@skep/kernel';

/** Returns an `invalid_argument` failure for the request field `path`. */
export function invalidField(path: string, message: string): Result<never> {
  return fail('invalid_argument', message, { fields: [{ path, code: 'invalid', message }] });
}
