import { defined } from '@skep/kernel';
import type { DeviceAccess, HostAccess } from '@skep/model';

import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import { noEffect } from '../diagnostics/warnings.ts';
import type { ComposeService } from '../shape/compose-file.ts';
import { cdiNameOf, toGpus } from './gpus.ts';
import { lastOfEach, type StackContext } from './stack-context.ts';

/** Returns the host access options of a container, or undefined if it has none. */
export function toHostAccess(
  service: ComposeService,
  path: DocumentPath,
  context: StackContext,
  confinement: HostAccess,
): HostAccess | undefined {
  const hostMode = (key: keyof typeof PRIVATE_MODES): 'host' | undefined => {
    const mode = service[key];
    if (mode !== undefined && mode !== 'host' && !PRIVATE_MODES[key].includes(mode)) {
      const message = `${key}: ${mode.slice(0, 80)} has no effect; the container gets a private namespace unless the value is host`;
      context.report(noEffect([...path, key], message));
    }
    return mode === 'host' ? mode : undefined;
  };
  const access = defined<HostAccess>({
    privileged: service.privileged === true ? true : undefined,
    devices: orAbsent(
      lastOfEach(
        (service.devices ?? []).filter((device) => cdiNameOf(device) === undefined).map(toDevice),
        ({ containerPath }) => containerPath,
      ),
    ),
    gpus: toGpus(service, path, context),
    deviceRules: service.device_cgroup_rules,
    pidMode: hostMode('pid'),
    ipcMode: hostMode('ipc'),
    utsMode: hostMode('uts'),
    cgroupMode: hostMode('cgroup'),
    usernsMode: hostMode('userns_mode'),
    cgroupParent: service.cgroup_parent,
    ...confinement,
  });
  return Object.keys(access).length === 0 ? undefined : access;
}

const orAbsent = <T>(items: T[]): T[] | undefined => (items.length === 0 ? undefined : items);

/** The values that select a private namespace. */
const PRIVATE_MODES: Readonly<Record<'pid' | 'ipc' | 'uts' | 'cgroup' | 'userns_mode', readonly string[]>> = {
  pid: ['', 'private'],
  ipc: ['', 'private', 'shareable'],
  uts: ['', 'private'],
  cgroup: ['', 'private'],
  userns_mode: ['', 'private'],
};

type ComposeDevice = NonNullable<ComposeService['devices']>[number];

/** Parses `/dev/fuse`, `/dev/sda:/dev/xvda`, `/dev/sda:/dev/xvda:r`, `/dev/sda:r`, or the long syntax. */
function toDevice(device: ComposeDevice): DeviceAccess {
  if (typeof device !== 'string') {
    const { source = '', target = source, permissions = 'rwm' } = device;
    return { hostPath: source, containerPath: target, permissions };
  }
  const [source = '', second = source, third] = device.split(':');
  const isPath = second.startsWith('/');
  return {
    hostPath: source,
    containerPath: isPath ? second : source,
    permissions: third ?? (isPath ? 'rwm' : second),
  };
}
