import { describe, expect, test } from 'vitest';

import { checkExecutable, type FoundFile } from './executable-lookup.ts';

const FILES: Readonly<Record<string, FoundFile>> = {
  '/': { isDirectory: true, mode: 0o755 },
  '/etc': { isDirectory: true, mode: 0o755 },
  '/bin/sh': { isDirectory: false, mode: 0o755 },
  '/etc/passwd': { isDirectory: false, mode: 0o644 },
  '/opt': { isDirectory: true, mode: 0o755 },
  '/opt/tool': { isDirectory: false, mode: 0o700 },
};

function errorOf(args: readonly string[], cwd = '/', env: readonly string[] = []): string | undefined {
  return checkExecutable({ args, cwd, env, find: (path) => FILES[path] })?.message;
}

describe('executable lookup', () => {
  test('accepts an existing executable', () => {
    expect(errorOf(['sh'])).toBeUndefined();
    expect(errorOf(['/bin/sh'])).toBeUndefined();
    expect(errorOf(['./tool'], '/opt')).toBeUndefined();
    expect(errorOf(['tool'], '/', ['PATH=/bin', 'PATH=/opt'])).toBeUndefined();
    expect(errorOf(['tool'], '/opt', ['PATH=.'])).toBeUndefined();
  });

  test('skips a PATH entry that cannot be read', () => {
    const find = (path: string): FoundFile | undefined => {
      if (path.startsWith('/nfs/')) {
        throw new Error('EACCES');
      }
      return FILES[path];
    };
    expect(checkExecutable({ args: ['sh'], cwd: '/', env: ['PATH=/nfs:/bin'], find })).toBeUndefined();
  });

  test.each<[string[], string, string]>([
    [['nosuch'], '/', 'exec: "nosuch": executable file not found in $PATH'],
    [['tool'], '/', 'exec: "tool": executable file not found in $PATH'],
    [['/nosuch'], '/', 'exec: "/nosuch": stat /nosuch: no such file or directory'],
    [['/etc'], '/', 'exec: "/etc": is a directory: permission denied'],
    [['/etc/passwd'], '/', 'exec: "/etc/passwd": permission denied'],
    [['sh'], '/nosuch', 'chdir to cwd ("/nosuch") set in config.json failed: no such file or directory'],
    [['sh'], '/etc/passwd', 'chdir to cwd ("/etc/passwd") set in config.json failed: not a directory'],
    [['sh'], 'relative', 'Cwd must be an absolute path'],
  ])('rejects %j in %s', (args, cwd, reason) => {
    expect(errorOf(args, cwd)).toBe(
      `OCI runtime exec failed: exec failed: unable to start container process: ${reason}`,
    );
  });
});
