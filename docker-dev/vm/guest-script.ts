import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';

import { PROJECT_ROOT, REBOOT_MARKER, TARGET } from './image-recipe.ts';

/** Rounds of the tests that kill the engine at random times. Kept low because emulation is about 10 times slower. */
const ROUNDS = '4';
/** Datagrams per second. At 100, the sockets of one emulated CPU overflow even without a fault. */
const UDP_RATE = '20';

/** Guest directory for state that must survive a reboot. */
const STATE = '/var/lib/skep-guest';
/** Services that a full boot would start and that would interfere with the tests. */
const MASKED_UNITS =
  'docker.service docker.socket containerd.service docker-registry.service nfs-server.service rpcbind.socket';

export interface GuestOptions {
  readonly tests: readonly string[];
  /** Test name pattern, or null for all tests. */
  readonly testName: string | null;
}

/**
 * Returns the guest's shell script. It prints the cgroup configuration, runs the tests, and writes their exit code and
 * vitest's reports to the third disk.
 *
 * To continue after a reboot, a test file appends its path to the file named by SKEP_AFTER_REBOOT. If no test failed,
 * the guest reboots cleanly into multi-user.target and runs those files again with SKEP_BOOT=2, and so on.
 */
export function guestScript({ tests, testName }: GuestOptions): string {
  const vitest = [
    ...['node', 'node_modules/vitest/vitest.mjs', 'run', '--config', 'vitest.itest.config.ts'],
    ...['--testTimeout=600000', '--hookTimeout=600000'],
    ...['--reporter=verbose', '--reporter=json', '--outputFile.json=/run/report.json'],
    ...(testName === null ? [] : [`--testNamePattern=${testName}`]),
  ];
  return `cd ${PROJECT_ROOT}
export PATH=${PROJECT_ROOT}/node_modules/node/bin:$PATH HOME=/root CI=1 NO_COLOR=1 SKEP_ROUNDS=${ROUNDS}
export NODE_COMPILE_CACHE=${STATE}/compile-cache SKEP_UDP_RATE=${UDP_RATE}
end() {
  { echo $1; cat ${STATE}/report-*; } 2>/dev/null | dd of=/dev/vdc bs=64k conv=fsync status=none
  exit $1
}
mkdir -p ${STATE}
export SKEP_BOOT=$(($(cat ${STATE}/boot 2>/dev/null || echo 0) + 1)) SKEP_AFTER_REBOOT=${STATE}/next
echo $SKEP_BOOT > ${STATE}/boot
sync ${STATE}/boot
if [ $SKEP_BOOT = 1 ]; then
  echo "Linux $(uname -r), $(crun --version | head -1), $(runc --version | head -1), $(conmon --version | head -1)"
  echo "cgroups: $(stat -f -c %T /sys/fs/cgroup) with $(cat /sys/fs/cgroup/cgroup.controllers)"
  set -- ${tests.map(shellQuoteIfNeeded).join(' ')}
elif [ -s $SKEP_AFTER_REBOOT ]; then
  set -- $(sort -u $SKEP_AFTER_REBOOT)
  rm $SKEP_AFTER_REBOOT
else
  echo 'The machine rebooted unexpectedly.'
  end 1
fi
# The pipe disables vitest's interactive output.
{ unshare --mount --propagation private ${vitest.map(shellQuoteIfNeeded).join(' ')} "$@" 2>&1; echo $? > /run/code; } | cat
code=$(cat /run/code)
{ cat /run/report.json; echo; } > ${STATE}/report-$SKEP_BOOT
if [ $code = 0 ] && [ -s $SKEP_AFTER_REBOOT ]; then
  echo 'Rebooting the machine.'
  touch ${REBOOT_MARKER}
  systemctl --quiet mask ${MASKED_UNITS}
  systemctl --quiet add-wants ${TARGET} multi-user.target
  # Without D-Bus, systemctl prints a warning and contacts systemd directly.
  systemctl reboot 2>/dev/null
  exit
fi
end $code
`;
}
