/** The tests that depend on cgroup v2 or on Debian's kernel. Each group is one job of a soak run. */
export const KERNEL_SUITES: Readonly<Record<string, readonly string[]>> = {
  engine: [
    'agent/src/engine/apparmor.itest.ts',
    'agent/src/engine/isolation.itest.ts',
    'agent/src/engine/features.itest.ts',
    'agent/src/engine/processes.itest.ts',
  ],
  cgroups: ['agent/src/engine/cgroups.itest.ts', 'agent/src/engine/recovery.itest.ts'],
  builds: [
    'agent/src/engine/build/builder-features.itest.ts',
    'agent/src/engine/build/mount-isolation.itest.ts',
  ],
  network: ['agent/src/network/encryption.itest.ts', 'agent/src/volume/nfs.itest.ts'],
};
