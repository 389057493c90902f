import { describe, expect, test } from 'vitest';

import {
  runtimeFeatures,
  isAtLeast,
  programWarnings,
  versionText,
  type HostPrograms,
  type InstalledProgram,
} from './program-versions.ts';

const programWith = (output: string): InstalledProgram => ({
  path: '/usr/bin/program',
  versionOutput: output,
});
const CRUN =
  'crun version 1.8.1\ncommit: f8a096be\nspec: 1.0.0\n+SYSTEMD +SELINUX +APPARMOR +CAP +SECCOMP +EBPF';
const RUNC = 'runc version 1.1.5+ds1\ncommit: 1.1.5+ds1-1\nspec: 1.0.2-dev\ngo: go1.19.8\nlibseccomp: 2.5.4';
const GOOD: HostPrograms['programs'] = {
  crun: programWith(CRUN),
  runc: programWith(RUNC),
  conmon: programWith('conmon version 2.1.6\ncommit: unknown'),
  nft: programWith('nftables v1.0.6 (Lester Gooch #5)'),
};

test.each<[string, string, boolean | undefined]>([
  ['crun version 1.8.1', '1.8.1', true],
  ['crun version 1.8.1', '1.8', true],
  ['crun version 1.8.1', '1.10', false],
  ['crun version 0.17', '0.18', false],
  ['runc version 1.0.0~rc93+ds1', '1.1', false],
  ['nftables v0.9.8 (E.D.S.)', '1.0.2', false],
  ['crun version UNKNOWN', '1.0', undefined],
  ['', '1.0', undefined],
])('%j is at least %s: %s', (output, version, expected) => {
  expect(isAtLeast(programWith(output), version)).toBe(expected);
});

test("extracts the version from each program's output", () => {
  expect(Object.values(GOOD).map((program) => versionText(program))).toEqual([
    '1.8.1',
    '1.1.5+ds1',
    '2.1.6',
    '1.0.6',
  ]);
  expect(versionText(programWith('crun version UNKNOWN\n'))).toBe('crun version UNKNOWN');
});

describe('runtime capabilities by version', () => {
  const all = { hasSeccomp: true, takesCompiledFilter: true, protectsSubmounts: true, readsIdMap: false };
  test.each([
    ['crun', CRUN, all],
    [
      'crun',
      'crun version 0.17\n+CAP +SECCOMP',
      { ...all, takesCompiledFilter: false, protectsSubmounts: false },
    ],
    ['crun', 'crun version 1.3\n+SECCOMP', { ...all, protectsSubmounts: false }],
    [
      'crun',
      'crun version UNKNOWN\n+SECCOMP',
      { ...all, takesCompiledFilter: false, protectsSubmounts: false },
    ],
    ['crun', 'crun version 1.8\n+CAP', { ...all, hasSeccomp: false }],
    ['crun', '', { ...all, takesCompiledFilter: false, protectsSubmounts: false }],
    ['runc', '', { ...all, takesCompiledFilter: false, protectsSubmounts: false }],
    ['runc', RUNC, { ...all, takesCompiledFilter: false }],
    ['runc', RUNC.replace('1.1.5', '1.1.11'), { ...all, takesCompiledFilter: false, readsIdMap: true }],
    [
      'runc',
      'runc version 1.0.3\nspec: 1.0.2',
      { hasSeccomp: false, takesCompiledFilter: false, protectsSubmounts: false, readsIdMap: false },
    ],
  ] as const)('%s: %j', (name, output, features) => {
    expect(runtimeFeatures(name, programWith(output))).toEqual(features);
  });
});

describe('program warnings', () => {
  test.each<[string, Partial<HostPrograms['programs']>, readonly string[]]>([
    ['nothing on a healthy host', {}, []],
    [
      'an old program',
      { conmon: programWith('conmon version 2.0.20') },
      ['conmon 2.0.20 is too old, so containers do not start: install conmon 2.0.23 or later'],
    ],
    [
      'a runtime without seccomp',
      { crun: programWith('crun version 1.8\n+CAP') },
      [
        '/usr/bin/program has no seccomp support, so it can only run containers with ' +
          '--security-opt seccomp=unconfined: apt install crun',
      ],
    ],
    [
      'a broken program',
      { conmon: { path: '/usr/bin/conmon', versionOutput: '', failure: 'libglib-2.0.so.0: cannot open' } },
      ['cannot run /usr/bin/conmon (libglib-2.0.so.0: cannot open): apt install --reinstall conmon'],
    ],
  ])('%s', (_name, change, faults) => {
    expect(programWarnings({ programs: { ...GOOD, ...change } })).toEqual(faults);
  });

  test('reports a missing program', () => {
    const { crun } = GOOD;
    expect(programWarnings({ programs: crun === undefined ? {} : { crun } })).toEqual([
      'nft is not installed, so containers have no networking: apt install nftables',
    ]);
  });
});
