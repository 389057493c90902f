import { dataDirectoryOf, mountStorageOf, needsExclusiveWriter } from '@skep/model/volume-storage';

import type { ServiceRow } from './rows.ts';

type Spec = ServiceRow['spec'];
type Mount = NonNullable<Spec['task']['container']['mounts']>[number];

/** Whether a task and its replacement mount the same data. It avoids `volumeClaimsOf`, which needs the template engine. */
function isShared({ type, source = '' }: Mount, { labels }: Spec): boolean {
  // A name that contains the task id is different for every task.
  return type === 'volume'
    ? source !== '' && !/\.Task\.(?:ID|Name)/.test(source)
    : type === 'bind' && dataDirectoryOf(source, labels) !== undefined;
}

/** Returns the effective update order. `forced` is start-first that runs as stop-first to keep a single volume writer. */
export function updateOrder(spec: Spec, policy: Spec['update']): 'startfirst' | 'stopfirst' | 'forced' {
  if (policy?.order !== 'start-first') {
    return 'stopfirst';
  }
  const isForced = (spec.task.container.mounts ?? []).some(
    (mount) =>
      mount.readOnly !== true &&
      isShared(mount, spec) &&
      needsExclusiveWriter(mountStorageOf(mount, spec.labels), spec),
  );
  return isForced ? 'forced' : 'startfirst';
}
