import { describe, expect, test } from 'vitest';

import { DEFAULT_CAPABILITIES } from '../spec/capabilities.ts';
import { defaultSeccomp } from './seccomp-profile.ts';

describe('seccomp', () => {
  const allowed = (names: readonly string[]): ReadonlySet<string> =>
    new Set(
      defaultSeccomp('amd64', names).syscalls.flatMap((rule) => (rule.args === undefined ? rule.names : [])),
    );

  test('denies privileged system calls with the default capabilities', () => {
    const calls = allowed(DEFAULT_CAPABILITIES);
    for (const name of [
      'mount',
      'unshare',
      'setns',
      'reboot',
      'init_module',
      'kexec_load',
      'bpf',
      'keyctl',
      'add_key',
      'userfaultfd',
      'io_uring_setup',
      'clock_settime',
      'swapon',
      'syslog',
      'perf_event_open',
      'iopl',
      'vm86',
    ]) {
      expect(calls.has(name), name).toBe(false);
    }
    for (const name of [
      'read',
      'openat2',
      'clone3_',
      'execve',
      'chroot',
      'futex_waitv',
      'statx',
      'landlock_create_ruleset',
      'rseq',
    ]) {
      expect(calls.has(name), name).toBe(name !== 'clone3_');
    }
  });

  test('sockets of every family are allowed, except AF_ALG and AF_VSOCK', () => {
    const rules = defaultSeccomp('amd64', ['CAP_SYS_ADMIN']).syscalls.filter(({ names }) =>
      names.includes('socket'),
    );
    const isAllowed = (family: number): boolean =>
      rules.some(({ args = [] }) =>
        args.every(
          ({ op, value }) =>
            ({ SCMP_CMP_LT: family < value, SCMP_CMP_EQ: family === value, SCMP_CMP_GT: family > value })[op],
        ),
      );
    expect(Array.from({ length: 64 }, (_, family) => family).filter((family) => !isAllowed(family))).toEqual([
      38, 40,
    ]);
  });

  test.each([
    [
      'arm64',
      ['set_tls', 'cacheflush', 'breakpoint', 'arm_fadvise64_64', 'arm_sync_file_range', 'sync_file_range2'],
    ],
    ['arm', ['set_tls', 'cacheflush']],
    ['ppc64le', ['swapcontext', 'sync_file_range2']],
    ['riscv64', ['riscv_flush_icache', 'riscv_hwprobe']],
    ['s390x', ['s390_runtime_instr']],
  ])('%s has its own system calls', (architecture, names) => {
    expect(defaultSeccomp(architecture, []).syscalls[0]?.names).toEqual(expect.arrayContaining(names));
  });

  test('the calls for security modules need CAP_SYS_ADMIN', () => {
    for (const name of ['lsm_get_self_attr', 'lsm_list_modules', 'lsm_set_self_attr']) {
      expect([allowed(DEFAULT_CAPABILITIES).has(name), allowed(['CAP_SYS_ADMIN']).has(name)]).toEqual([
        false,
        true,
      ]);
    }
  });

  test('allows system calls by capability, and returns ENOSYS for clone3 without CAP_SYS_ADMIN', () => {
    expect(allowed([...DEFAULT_CAPABILITIES, 'CAP_SYS_ADMIN']).has('mount')).toBe(true);
    const rule = defaultSeccomp('amd64', DEFAULT_CAPABILITIES).syscalls.find((each) =>
      each.names.includes('clone3'),
    );
    expect(rule).toMatchObject({ action: 'SCMP_ACT_ERRNO', errnoRet: 38 });
  });
});
