import type { ServiceRow } from './rows.ts';

type Spec = ServiceRow['spec'];
type Mount = NonNullable<Spec['task']['container']['mounts']>[number];

const NETWORK_TYPES = /^(?:nfs4?|cifs|smb3|smbfs|ceph|glusterfs|lustre|9p|virtiofs|fuse\..+)$/;

function isSet(labels: Spec['labels'], name: string): boolean {
  return !/^(?:false|0|no|off)$/i.test(labels?.[name] ?? 'false');
}

function isInDataDirectory({ labels }: Spec, source: string): boolean {
  return (labels?.['skep.data-directories'] ?? '')
    .split(',')
    .map((path) => path.trim().replaceAll('%2C', ',').replaceAll('%25', '%').replace(/\/+$/, ''))
    .some((path) => path.startsWith('/') && `${source}/`.startsWith(`${path}/`));
}

function hasOneTask({ mode }: Spec): boolean {
  return mode.type === 'replicated'
    ? mode.replicas <= 1
    : mode.type === 'replicated-job' && Math.min(mode.maxConcurrent, mode.totalCompletions) <= 1;
}

function isShared({ type, source = '' }: Mount, spec: Spec): boolean {
  // A name with the id of the task is different for every task.
  return type === 'volume'
    ? source !== '' && !/\.Task\.(?:ID|Name)/.test(source)
    : type === 'bind' && isInDataDirectory(spec, source);
}

function isExclusive({ volume: { driver, labels } = {} }: Mount, spec: Spec): boolean {
  const type = driver?.options?.['type'] ?? '';
  if (!['', 'local', 'default'].includes(driver?.name ?? '') || NETWORK_TYPES.test(type)) {
    return hasOneTask(spec);
  }
  return (
    ![labels, spec.labels].some((each) => isSet(each, 'skep.disposable')) && !/^(?:tmp|ram)fs$/.test(type)
  );
}

/**
 * The update order in effect. `forced` is start-first that runs as stop-first, because two tasks would write to one volume.
 * It repeats `exclusiveClaims` of the orchestrator, whose imports include the schemas.
 */
export function updateOrder(spec: Spec, policy: Spec['update']): 'startfirst' | 'stopfirst' | 'forced' {
  if (policy?.order !== 'start-first') {
    return 'stopfirst';
  }
  const isForced =
    !isSet(spec.labels, 'skep.concurrent-writes') &&
    (spec.task.container.mounts ?? []).some(
      (mount) => mount.readOnly !== true && isShared(mount, spec) && isExclusive(mount, spec),
    );
  return isForced ? 'forced' : 'startfirst';
}
