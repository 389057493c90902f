import { expect, test } from 'vitest';

import { lacksHardwareVirtualization } from './cpu-info.ts';

test.each([
  ['Intel VT-x', 'flags\t\t: fpu vmx sse\nvmx flags\t: ept\n', false],
  ['AMD-V', 'processor\t: 0\nflags\t\t: fpu svm\n', false],
  ['an x86 guest without nested virtualization', 'flags\t\t: fpu hypervisor svm_lock\n', true],
  ['arm64', 'Features\t: fp asimd\n', false],
])('hardware virtualization with %s', (_name, cpuInfo, expected) => {
  expect(lacksHardwareVirtualization(cpuInfo)).toBe(expected);
});
