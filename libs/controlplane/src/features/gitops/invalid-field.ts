import { fail, type Result } from '@skep/kernel';

export function invalidField(path: string, message: string): Result<never> {
  return fail('invalid_argument', message, { fields: [{ path, code: 'invalid', message }] });
}
