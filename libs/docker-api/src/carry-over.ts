import { defined } from '@skep/kernel';
import type { ContainerSpec, Mount, ServiceSpec } from '@skep/model';

import { withKeptAddresses } from './kept-addresses.ts';

type Tuning = ContainerSpec['tuning'];

/**
 * An update by a client of Docker's API, with what its JSON has no words for as it is stored: whoever reads a service, changes
 * it and writes it back means the rest to stay.
 */
export function withUnspoken(update: ServiceSpec, stored: ServiceSpec): ServiceSpec {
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
  return withKeptAddresses({ ...update, task: { ...update.task, container } }, stored);
}

/** Docker's JSON has a word for one of them: without it, the client wants it gone. */
function tuningOf(said: Tuning, stored: Tuning): Tuning {
  const { oomScoreAdj: _spoken, ...unspoken } = stored ?? {};
  const tuning = { ...unspoken, ...said };
  return Object.keys(tuning).length === 0 ? undefined : tuning;
}

function withTmpfsOptions(mount: Mount, { task }: ServiceSpec): Mount {
  const options = task.container.mounts?.find(({ target }) => target === mount.target)?.tmpfs?.options;
  return mount.type === 'tmpfs' && options !== undefined
    ? { ...mount, tmpfs: { options, ...mount.tmpfs } }
    : mount;
}
