import { describe, expect, test } from 'vitest';

import { folderInMachine, sshArguments } from './ssh-arguments.ts';

const target = { name: 'skep', port: 40_001, files: { identity: '/m/key', knownHosts: '/m/a b' } };

describe('ssh into a machine', () => {
  test('opens a shell in the working directory if it is shared', () => {
    const shared = [{ path: '/home/ada', isReadOnly: false }];
    expect(folderInMachine("/home/ada/it's", shared)).toBe("/home/ada/it's");
    expect(folderInMachine('/home/adam', shared)).toBeUndefined();
    const last = sshArguments({ ...target, words: [], folder: "/home/ada/it's" }).slice(-4);
    expect(last).toEqual(['-t', 'root@127.0.0.1', '--', "cd '/home/ada/it'\\''s'; exec bash --login"]);
  });

  test('runs a command unchanged, without a terminal', () => {
    const argv = sshArguments({ ...target, words: ['ls', '-l'], folder: '/home/ada' });
    expect(argv.slice(-4)).toEqual(['root@127.0.0.1', '--', 'ls', '-l']);
    expect(argv).not.toContain('-t');
    expect(argv).toContain('UserKnownHostsFile="/m/a b"');
  });
});
