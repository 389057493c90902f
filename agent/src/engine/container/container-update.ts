import { existsSync, writeFileSync } from 'node:fs';

import { SwarmError, unwrap } from '@skep/kernel';

import type { ContainerUpdate } from '../api/container-config.ts';
import { cgroupsPathOf, type EngineContext } from '../context/engine-context.ts';
import { cgroupDirectories } from '../runtime/cgroup-host.ts';
import type { ContainerRecord } from '../state/container-record.ts';
import { checkLimits, checkUpdate, type AcceptedLimits, type HostLimits } from './config/limit-checks.ts';
import { conflict } from './process/control.ts';

/** Validates an update and returns the merged limits. @throws SwarmError if they conflict or exceed the host. */
export function acceptUpdate(
  record: ContainerRecord,
  update: ContainerUpdate,
  host: HostLimits,
): AcceptedLimits {
  if (record.config.autoRemove === true && (update.restartPolicy?.name ?? 'no') !== 'no') {
    throw conflict(
      `Cannot update container ${record.id}: Restart policy cannot be updated because AutoRemove is enabled for the container`,
    );
  }
  const current = record.config.resources ?? {};
  const checked = checkUpdate(current, update.resources ?? {});
  if (!checked.ok) {
    const { code, message, details } = checked.error;
    throw new SwarmError(code, `Cannot update container ${record.id}: ${message}`, { details });
  }
  return unwrap(checkLimits({ ...current, ...update.resources }, host));
}

/** Removes the PID limit of a running container. crun 1.8 cannot do that with cgroup v1. */
export function liftPidsLimit(context: EngineContext, record: ContainerRecord): void {
  for (const directory of cgroupDirectories(context.cgroups, cgroupsPathOf(context, record))) {
    if (existsSync(`${directory}/pids.max`)) {
      writeFileSync(`${directory}/pids.max`, 'max');
    }
  }
}
