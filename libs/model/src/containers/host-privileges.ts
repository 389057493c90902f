import { truncate, type HostRequirement } from '../base/host-requirement.ts';
import type { ContainerSpec } from './container-spec.ts';
import type { HostAccess } from './host-access.ts';

/** Docker's default capability set. */
export const DEFAULT_CAPABILITY_NAMES: readonly string[] = [
  'CHOWN',
  'DAC_OVERRIDE',
  'FSETID',
  'FOWNER',
  'MKNOD',
  'NET_RAW',
  'SETGID',
  'SETUID',
  'SETFCAP',
  'SETPCAP',
  'NET_BIND_SERVICE',
  'SYS_CHROOT',
  'KILL',
  'AUDIT_WRITE',
];

/** Returns the settings of a container that require `host.privileges`. */
export function privilegeRequirements(container: ContainerSpec): HostRequirement[] {
  const { capabilityAdd = [], privileges = {}, hostAccess = {}, hooks = {} } = container;
  const { preStart = [], postStart = [], preStop = [] } = hooks;
  return [
    ...capabilityAdd.flatMap((name, index) =>
      capabilityRequirements(name, `task.container.capabilityAdd[${String(index)}]`),
    ),
    ...securityRequirements(privileges),
    ...hostAccessRequirements(hostAccess),
    ...([...preStart, ...postStart, ...preStop].some(({ privileged }) => privileged === true)
      ? [newRequirement('hooks', 'runs privileged hooks', ALL_PRIVILEGES)]
      : []),
  ];
}

function capabilityRequirements(text: string, path: string): HostRequirement[] {
  const name = text.toUpperCase().replace(/^CAP_/, '');
  if (DEFAULT_CAPABILITY_NAMES.includes(name)) {
    return [];
  }
  const isAll = name === 'ALL';
  const what = isAll ? 'has all capabilities' : `has the capability ${truncate(name)}`;
  return [{ right: 'host.privileges', what, path, grants: [`capability:${isAll ? '*' : name}`] }];
}

function securityRequirements({
  seccomp,
  appArmor,
  seLinux = {},
}: NonNullable<ContainerSpec['privileges']>): HostRequirement[] {
  const requirement = (field: string, what: string, grants: string): HostRequirement => ({
    right: 'host.privileges',
    what,
    path: `task.container.privileges.${field}`,
    grants: [grants],
  });
  const requirements: HostRequirement[] = [];
  if (seccomp?.mode === 'unconfined') {
    requirements.push(requirement('seccomp', 'runs without a seccomp profile', 'seccomp:*'));
  }
  if (seccomp?.mode === 'custom') {
    const grants = `seccomp:${seccomp.profile ?? ''}`;
    requirements.push(requirement('seccomp', 'uses a custom seccomp profile', grants));
  }
  if (appArmor?.mode === 'disabled') {
    requirements.push(requirement('appArmor', 'runs without AppArmor', 'apparmor:*'));
  }
  const { disable, ...context } = seLinux;
  if (disable === true) {
    requirements.push(requirement('seLinux', 'runs without SELinux', 'selinux:*'));
  } else if (Object.values(context).some((part) => part !== undefined && part !== '')) {
    requirements.push(
      requirement('seLinux', 'sets a custom SELinux context', `selinux:${JSON.stringify(context)}`),
    );
  }
  return requirements;
}

const ALL_PRIVILEGES = ['privilege:*', 'capability:*', 'seccomp:*', 'apparmor:*', 'selinux:*', 'device:*'];

const HOST_ACCESS_DESCRIPTIONS: Readonly<Record<string, string>> = {
  pidMode: 'uses the host PID namespace',
  ipcMode: 'uses the host IPC namespace',
  utsMode: 'uses the host UTS namespace',
  cgroupMode: 'uses the host cgroup namespace',
  usernsMode: 'uses the host user namespace',
  cgroupParent: 'sets a parent cgroup',
};

/** Fails closed: a field that is not handled here also requires the permission. */
function hostAccessRequirements(access: HostAccess): HostRequirement[] {
  const {
    privileged,
    devices = [],
    deviceRules = [],
    gpus = [],
    appArmorProfile,
    systemPaths,
    ...others
  } = access;
  return [
    ...(privileged === true
      ? [newRequirement('hostAccess.privileged', 'runs privileged', ALL_PRIVILEGES)]
      : []),
    ...(appArmorProfile === undefined
      ? []
      : [
          newRequirement(
            'hostAccess.appArmorProfile',
            `uses the AppArmor profile ${truncate(appArmorProfile)}`,
            [`apparmor:${JSON.stringify(appArmorProfile)}`],
          ),
        ]),
    ...(systemPaths === undefined
      ? []
      : [
          newRequirement('hostAccess.systemPaths', 'runs with /proc and /sys unmasked', [
            'privilege:systempaths',
          ]),
        ]),
    ...devices.map(({ hostPath, permissions }, index) =>
      newRequirement(
        `hostAccess.devices[${String(index)}]`,
        `uses host device ${truncate(hostPath)}`,
        permissions.split('').map((letter) => `device:${letter} ${hostPath}`),
      ),
    ),
    ...deviceRules.map((rule, index) =>
      newRequirement(`hostAccess.deviceRules[${String(index)}]`, `uses host devices (${rule})`, [
        `device:${rule}`,
      ]),
    ),
    ...gpus.map(({ driver = '', ids = [''] }, index) =>
      newRequirement(
        `hostAccess.gpus[${String(index)}]`,
        'uses host GPUs',
        ids.map((id) => `device:gpu ${driver} ${id}`),
      ),
    ),
    ...Object.entries(others).flatMap(([field, value]) =>
      value === undefined
        ? []
        : [
            newRequirement(
              `hostAccess.${field}`,
              HOST_ACCESS_DESCRIPTIONS[field] ?? `sets the host access option ${field}`,
              [`${field}:${JSON.stringify(value)}`],
            ),
          ],
    ),
  ];
}

function newRequirement(field: string, what: string, grants: readonly string[]): HostRequirement {
  return { right: 'host.privileges', what, path: `task.container.${field}`, grants };
}
