import { describe, expect, test } from 'vitest';

import { resolveMachineSize } from './size.ts';

const GIB = 1024 ** 3;
const host = { cpus: 8, memoryBytes: 15.5 * GIB };

describe('the size of a machine', () => {
  test("defaults to a fraction of the host's resources", () => {
    expect(resolveMachineSize({}, host)).toEqual({ cpus: 4, memoryBytes: 3 * GIB, diskBytes: 60 * GIB });
    expect(resolveMachineSize({}, { cpus: 32, memoryBytes: 128 * GIB })).toMatchObject({
      cpus: 4,
      memoryBytes: 8 * GIB,
    });
    expect(resolveMachineSize({}, { cpus: 1, memoryBytes: 4 * GIB })).toMatchObject({
      cpus: 1,
      memoryBytes: 2 * GIB,
    });
  });

  test('follows the flags', () => {
    expect(resolveMachineSize({ cpus: '2', memory: '1.5g', disk: '10g' }, host)).toEqual({
      cpus: 2,
      memoryBytes: 1.5 * GIB,
      diskBytes: 10 * GIB,
    });
  });

  test.each([
    [{ cpus: '9' }, /--cpus 9: .* 1 to 8/],
    [{ cpus: '1.5' }, /--cpus 1.5/],
    [{ memory: '512m' }, /--memory 512m is too small/],
    [{ memory: '64g' }, /--memory 64g: this computer has only 15.5 GiB/],
    [{ disk: '40' }, /--disk 40 is too small.*such as 8g/],
  ])('rejects %j', (flags, message) => {
    expect(() => resolveMachineSize(flags, host)).toThrow(message);
  });
});
