import type { ContainerSpec } from './container-spec.ts';
import type { HostAccess } from './host-access.ts';
import { shown, type HostNeed } from './host-need.ts';

/** Docker's default capability set. */
export const USUAL_CAPABILITIES: readonly string[] = [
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
export function needsOfPrivileges(container: ContainerSpec): HostNeed[] {
  const { capabilityAdd = [], privileges = {}, hostAccess = {}, hooks = {} } = container;
  const { postStart = [], preStop = [] } = hooks;
  return [
    ...capabilityAdd.flatMap((name, index) =>
      needsOfCapability(name, `task.container.capabilityAdd[${String(index)}]`),
    ),
    ...needsOfSecurity(privileges),
    ...needsOfHostAccess(hostAccess),
    ...([...postStart, ...preStop].some(({ privileged }) => privileged === true)
      ? [newNeed('hooks', 'runs privileged hooks', ALL_PRIVILEGES)]
      : []),
  ];
}

function needsOfCapability(text: string, path: string): HostNeed[] {
  const name = text.toUpperCase().replace(/^CAP_/, '');
  if (USUAL_CAPABILITIES.includes(name)) {
    return [];
  }
  const isAll = name === 'ALL';
  const what = isAll ? 'has all capabilities' : `has the capability ${shown(name)}`;
  return [{ right: 'host.privileges', what, path, opens: [`capability:${isAll ? '*' : name}`] }];
}

function needsOfSecurity({
  seccomp,
  appArmor,
  seLinux = {},
}: NonNullable<ContainerSpec['privileges']>): HostNeed[] {
  const need = (field: string, what: string, opens: string): HostNeed => ({
    right: 'host.privileges',
    what,
    path: `task.container.privileges.${field}`,
    opens: [opens],
  });
  const needs: HostNeed[] = [];
  if (seccomp?.mode === 'unconfined') {
    needs.push(need('seccomp', 'runs without a seccomp profile', 'seccomp:*'));
  }
  if (seccomp?.mode === 'custom') {
    const opens = `seccomp:${seccomp.profile ?? ''}`;
    needs.push(need('seccomp', 'uses a custom seccomp profile', opens));
  }
  if (appArmor?.mode === 'disabled') {
    needs.push(need('appArmor', 'runs without AppArmor', 'apparmor:*'));
  }
  const { disable, ...context } = seLinux;
  if (disable === true) {
    needs.push(need('seLinux', 'runs without SELinux', 'selinux:*'));
  } else if (Object.values(context).some((part) => part !== undefined && part !== '')) {
    needs.push(need('seLinux', 'sets a custom SELinux context', `selinux:${JSON.stringify(context)}`));
  }
  return needs;
}

const ALL_PRIVILEGES = ['privilege:*', 'capability:*', 'seccomp:*', 'apparmor:*', 'selinux:*', 'device:*'];

const HOST_ACCESS_WORDS: Readonly<Record<string, string>> = {
  pidMode: 'uses the host PID namespace',
  ipcMode: 'uses the host IPC namespace',
  utsMode: 'uses the host UTS namespace',
  cgroupMode: 'uses the host cgroup namespace',
  usernsMode: 'uses the host user namespace',
  cgroupParent: 'sets a parent cgroup',
};

/** Fails closed: a field that is not handled here also requires the permission. */
function needsOfHostAccess(access: HostAccess): HostNeed[] {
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
    ...(privileged === true ? [newNeed('hostAccess.privileged', 'runs privileged', ALL_PRIVILEGES)] : []),
    ...(appArmorProfile === undefined
      ? []
      : [
          newNeed('hostAccess.appArmorProfile', `uses the AppArmor profile ${shown(appArmorProfile)}`, [
            `apparmor:${JSON.stringify(appArmorProfile)}`,
          ]),
        ]),
    ...(systemPaths === undefined
      ? []
      : [newNeed('hostAccess.systemPaths', 'runs with /proc and /sys unmasked', ['privilege:systempaths'])]),
    ...devices.map(({ hostPath, permissions }, index) =>
      newNeed(
        `hostAccess.devices[${String(index)}]`,
        `uses host device ${shown(hostPath)}`,
        permissions.split('').map((letter) => `device:${letter} ${hostPath}`),
      ),
    ),
    ...deviceRules.map((rule, index) =>
      newNeed(`hostAccess.deviceRules[${String(index)}]`, `uses host devices (${rule})`, [`device:${rule}`]),
    ),
    ...gpus.map(({ driver = '', ids = [''] }, index) =>
      newNeed(
        `hostAccess.gpus[${String(index)}]`,
        'uses host GPUs',
        ids.map((id) => `device:gpu ${driver} ${id}`),
      ),
    ),
    ...Object.entries(others).flatMap(([field, value]) =>
      value === undefined
        ? []
        : [
            newNeed(
              `hostAccess.${field}`,
              HOST_ACCESS_WORDS[field] ?? `sets the host access option ${field}`,
              [`${field}:${JSON.stringify(value)}`],
            ),
          ],
    ),
  ];
}

function newNeed(field: string, what: string, opens: readonly string[]): HostNeed {
  return { right: 'host.privileges', what, path: `task.container.${field}`, opens, isNew: true };
}
