import { defined } from '@skep/kernel';
import type { ContainerSpec, Mount, ServiceSpec } from '@skep/model';

import { carryOverAddresses } from './carry-over-addresses.ts';

type Tuning = ContainerSpec['tuning'];

/**
 * Copies the stored fields that Docker's API cannot express into an update. A client that reads, modifies and writes a
 * service expects the other settings to stay.
 */
export function carryOverNativeFields(update: ServiceSpec, stored: ServiceSpec): ServiceSpec {
  const { domainname, hostAccess, hooks, imageMounts, tuning } = stored.task.container;
  const container = defined<ContainerSpec>({
    ...update.task.container,
    domainname,
    hostAccess,
    hooks,
    imageMounts,
    mounts: update.task.container.mounts?.map((mount) => withTmpfsOptions(mount, stored)),
    tuning: tuningOf(update.task.container.tuning, tuning),
  });
  return carryOverAddresses({ ...update, task: { ...update.task, container } }, stored);
}

/** Docker's API has only `oomScoreAdj`, so only that field is cleared when the update omits it. */
function tuningOf(updated: Tuning, stored: Tuning): Tuning {
  const { oomScoreAdj: _oomScoreAdj, ...nativeOnly } = stored ?? {};
  const tuning = { ...nativeOnly, ...updated };
  return Object.keys(tuning).length === 0 ? undefined : tuning;
}

function withTmpfsOptions(mount: Mount, { task }: ServiceSpec): Mount {
  const options = task.container.mounts?.find(({ target }) => target === mount.target)?.tmpfs?.options;
  return mount.type === 'tmpfs' && options !== undefined
    ? { ...mount, tmpfs: { options, ...mount.tmpfs } }
    : mount;
}
