import { readFileSync } from 'node:fs';

import type { Logger } from 'pino';

import { observeCgroups } from '../../engine/runtime/cgroup-host.ts';
import { SystemdNotifier, isMainProcess } from './notifier.ts';
import { planCgroupMoves, type CgroupMove } from './service-cgroup.ts';
import { getActivatedSockets } from './socket-activation.ts';
import { enterSystemCgroup, planSystemCgroup } from './system-cgroup.ts';

/** The systemd features available to swarmd. They are empty or emulated if systemd did not start it. */
export interface HostService {
  readonly service: SystemdNotifier;
  /** Descriptors of the activated sockets, by path. */
  readonly sockets: ReadonlyMap<string, number>;
  /** The manager's unit. If undefined, swarmd spawns the manager itself. */
  readonly managerUnit: string | undefined;
  /** Enters the system cgroup, unless swarmd is a service. Returns the moves for processes that must not share its cgroup. */
  readonly setUpCgroup: (cgroupParent: string, log: Pick<Logger, 'warn'>) => readonly CgroupMove[];
}

/**
 * Variables that child processes must not inherit. An OCI runtime would act on them and wait for its container to
 * notify.
 */
const SYSTEMD_VARIABLES: readonly string[] = [
  ...['NOTIFY_SOCKET', 'WATCHDOG_USEC', 'WATCHDOG_PID', 'SYSTEMD_EXEC_PID', 'INVOCATION_ID'],
  ...['LISTEN_PID', 'LISTEN_FDS', 'LISTEN_FDNAMES', 'LISTEN_PIDFDID'],
];

/** Reads the systemd variables and removes them from the environment. */
export function takeHostService(environment: Record<string, string | undefined>, pid: number): HostService {
  const isService = isMainProcess(environment, pid);
  const host: HostService = {
    service: SystemdNotifier.of(environment, pid),
    sockets: getActivatedSockets(environment, pid),
    managerUnit: isService ? environment['SKEP_MANAGER_UNIT'] : undefined,
    setUpCgroup: (cgroupParent, log) => {
      const [cgroups, membership] = [observeCgroups(), readFileSync('/proc/self/cgroup', 'utf8')];
      return isService
        ? planCgroupMoves(cgroups, membership, cgroupParent)
        : planSystemCgroup(cgroups, membership, cgroupParent).filter(({ from }) =>
            enterSystemCgroup(from, log),
          );
    },
  };
  for (const name of SYSTEMD_VARIABLES) {
    Reflect.deleteProperty(environment, name);
  }
  return host;
}
