import { describe, expect, test } from 'vitest';

import { directoryInMachine, sshArguments } from './ssh-arguments.ts';

const target = { name: 'skep', port: 40_001, files: { identity: '/m/key', knownHosts: '/m/a b' } };

describe('ssh into a machine', () => {
  test('opens a shell in the working directory if it is shared', () => {
    const shared = [{ path: '/home/ada', isReadOnly: false }];
    expect(directoryInMachine("/home/ada/it's", shared)).toBe("/home/ada/it's");
    expect(directoryInMachine('/home/adam', shared)).toBeUndefined();
    const last = sshArguments({ ...target, command: [], directory: "/home/ada/it's" }).slice(-4);
    expect(last).toEqual(['-t', 'root@127.0.0.1', '--', "cd '/home/ada/it'\\''s'; exec bash --login"]);
  });

  test('runs a command unchanged, without a terminal', () => {
    const argv = sshArguments({ ...target, command: ['ls', '-l'], directory: '/home/ada' });
    expect(argv.slice(-4)).toEqual(['root@127.0.0.1', '--', 'ls', '-l']);
    expect(argv).not.toContain('-t');
    expect(argv).toContain('UserKnownHostsFile="/m/a b"');
  });
});
