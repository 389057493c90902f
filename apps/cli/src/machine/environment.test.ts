import { describe, expect, test } from 'vitest';

import { environmentLines, detectShell } from './environment.ts';

describe('the environment for a shell', () => {
  test.each([
    ['sh', 'export DOCKER_HOST=\'unix:///a\'\n# Run: eval "$(swarm machine env)"'],
    ['fish', "set -gx DOCKER_HOST 'unix:///a';\n# Run: swarm machine env | source"],
    ['powershell', "$Env:DOCKER_HOST = 'unix:///a'\n# Run: & swarm machine env | Invoke-Expression"],
    ['cmd', 'SET DOCKER_HOST=unix:///a\nREM Run: @FOR /f "tokens=*" %i IN (\'swarm machine env\') DO @%i'],
  ] as const)('%s', (shell, lines) => {
    expect(environmentLines(shell, { DOCKER_HOST: 'unix:///a' }, 'swarm machine env')).toBe(lines);
  });

  test('unsets a variable without a value', () => {
    expect(environmentLines('sh', { DOCKER_HOST: undefined }, 'x')).toContain('unset DOCKER_HOST\n');
  });

  test("detects the user's shell", () => {
    expect(detectShell('linux', '/usr/bin/fish')).toBe('fish');
    expect(detectShell('darwin', '/bin/zsh')).toBe('sh');
    expect(detectShell('win32', undefined)).toBe('powershell');
  });
});
