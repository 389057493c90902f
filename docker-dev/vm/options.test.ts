import { describe, expect, test } from 'vitest';

import { DEFAULT_TESTS, readOptions } from './options.ts';

describe('readOptions', () => {
  test('runs the default tests without arguments', () => {
    expect(readOptions([])).toEqual({
      ok: true,
      value: {
        verb: 'run',
        tests: DEFAULT_TESTS,
        testName: null,
        accelerator: null,
        cpus: null,
        memoryMib: 2048,
        minutesMax: 90,
      },
    });
  });

  test('parses test files and VM settings', () => {
    const read = readOptions([
      '--accel',
      'tcg',
      '--memory=4096',
      '--minutes',
      '5',
      '--test-name=pull|push',
      'libs/oci/src/io/transfer/registry.itest.ts',
    ]);
    expect(read).toMatchObject({
      ok: true,
      value: {
        tests: ['libs/oci/src/io/transfer/registry.itest.ts'],
        testName: 'pull|push',
        accelerator: 'tcg',
        memoryMib: 4096,
        minutesMax: 5,
      },
    });
  });

  test.each([
    [['--clean'], 'clean'],
    [['--help'], 'help'],
    [['--help', '--clean'], 'help'],
  ])('%j selects the command %s', (argv, verb) => {
    expect(readOptions(argv)).toMatchObject({ ok: true, value: { verb } });
  });

  test.each([
    [['--accel', 'xen'], '--accel: xen is neither kvm nor tcg'],
    [['--cpus', '0'], '--cpus: 0 is not an integer from 1 to 64'],
    [['--memory', '64'], '--memory: 64 is not an integer from 512 to 65536'],
    [['--minutes', '1.5'], '--minutes: 1.5 is not an integer from 1 to 600'],
    [['--nosuch'], "Unknown option '--nosuch'"],
    [['tools/tidy.test.ts'], 'tools/tidy.test.ts is not an integration test of agent/ or libs/'],
    [['agent/$(id).itest.ts'], 'is not an integration test'],
  ])('rejects %j with a reason', (argv, reason) => {
    const read = readOptions(argv);
    expect(read.ok ? '' : read.error.message).toContain(reason);
  });
});
