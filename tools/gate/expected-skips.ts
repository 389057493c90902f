import type { Outcome, SkippedTest } from './outcome.ts';

/** What the expected skips depend on. */
export interface Machine {
  readonly isRoot: boolean;
  readonly hasAppArmor: boolean;
  readonly hasCgroupV1: boolean;
  readonly hasProgram: (name: string) => boolean;
}

interface SkipRule {
  readonly file: string;
  readonly reason: string;
  readonly appliesTo: (machine: Machine) => boolean;
}

const inVirtualMachine = { reason: 'needs a virtual machine: npm run soak -- vm', appliesTo: () => true };

/** Every skip that is allowed. `npm test` installs docker and promtool, so only `npm run check` can lack them. */
const RULES: readonly SkipRule[] = [
  { file: 'agent/src/supervise/systemd/systemd.itest.ts', ...inVirtualMachine },
  { file: 'agent/src/supervise/systemd/reboot.itest.ts', ...inVirtualMachine },
  { file: 'agent/src/supervise/systemd/docker-handover.itest.ts', ...inVirtualMachine },
  { file: 'agent/src/volume/nfs.itest.ts', ...inVirtualMachine },
  { file: 'tests/packaging/machine.itest.ts', ...inVirtualMachine },
  { file: 'tests/packaging/servers.itest.ts', ...inVirtualMachine },
  {
    file: 'agent/src/engine/apparmor.itest.ts',
    reason: 'the kernel has no AppArmor: npm run soak -- vm',
    appliesTo: ({ hasAppArmor }) => !hasAppArmor,
  },
  {
    file: 'agent/src/engine/runtime/cgroup-lock.itest.ts',
    reason: 'the machine has no cgroup v1',
    appliesTo: ({ hasCgroupV1 }) => !hasCgroupV1,
  },
  {
    file: 'agent/src/cluster/identity-store.test.ts',
    reason: 'needs root',
    appliesTo: ({ isRoot }) => !isRoot,
  },
  {
    file: 'sbom-scan',
    reason: 'not checked, because npm audit or grype has no database of advisories; see the log of the job',
    appliesTo: () => true,
  },
  needsProgram('apps/cli/src/machine/port-forwarder.itest.ts', 'qemu-system-x86_64'),
  needsProgram('apps/cli/src/machine/docker-context.test.ts', 'docker'),
  needsProgram('apps/manager/test/monitoring-files.test.ts', 'promtool'),
  needsProgram('tests/integration/quotas.itest.ts', 'cosign'),
];

function needsProgram(file: string, program: string): SkipRule {
  return { file, reason: `${program} is not installed`, appliesTo: ({ hasProgram }) => !hasProgram(program) };
}

/** Returns why a test is expected to be skipped on this machine, or undefined if it must run. */
export function skipReason({ file }: SkippedTest, machine: Machine): string | undefined {
  return RULES.find((rule) => rule.file === file && rule.appliesTo(machine))?.reason;
}

/**
 * Turns unexpected skips into failures. The skips of a file that has failed stay as they are: a failed hook skips the
 * tests after it.
 */
export function failUnexpectedSkips(outcome: Outcome, isExpected: (test: SkippedTest) => boolean): Outcome {
  const isAllowed = (test: SkippedTest): boolean =>
    isExpected(test) || outcome.failures.some(({ name }) => name.startsWith(test.file));
  const unexpected = outcome.skipped
    .filter((test) => !isAllowed(test))
    .map(({ file, name }) => ({
      name: `${file} > ${name}`,
      message: 'unexpected skip: provide what the test needs, or add a rule to tools/gate/expected-skips.ts',
    }));
  return {
    ...outcome,
    skipped: outcome.skipped.filter(isAllowed),
    failures: [...outcome.failures, ...unexpected],
  };
}

/** Returns a line for each file with skipped tests: their number and the reason. */
export function formatSkips(skipped: readonly SkippedTest[], machine: Machine): readonly string[] {
  const describe = (test: SkippedTest): string =>
    `${test.file}: ${skipReason(test, machine) ?? 'an earlier test or hook failed'}`;
  return [...Map.groupBy(skipped, describe)].map(([text, tests]) => `SKIPPED ${tests.length} in ${text}`);
}
