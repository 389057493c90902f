import { SwarmError } from '@skep/kernel';
import { expect, test } from 'vitest';

import { translateRuntimeError } from './runtime-errors.ts';

test("translates runtime errors to Docker's messages", () => {
  const translate = (message: string): string => {
    const error = translateRuntimeError(new SwarmError('failed_precondition', message), '/etc');
    return error instanceof Error ? error.message : '';
  };
  expect(translate('executable file `foo` not found in $PATH: No such file or directory')).toContain(
    'exec: "foo": executable file not found in $PATH',
  );
  expect(
    translate(
      'runc create failed: unable to start container process: exec: "foo": executable file not found in $PATH',
    ),
  ).toContain('exec: "foo": executable file not found in $PATH');
  expect(translate('open executable: Permission denied')).toContain('exec: "/etc": permission denied');
  expect(translate('open executable: Operation not permitted')).toContain(
    'exec: "/etc": is a directory: permission denied',
  );
  expect(translate('something else')).toBe('something else');
});
