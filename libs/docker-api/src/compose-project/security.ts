import { defined } from '@skep/kernel';
import type { ContainerSpec, GpuRequest, HostAccess } from '@skep/model';

import { orOmit } from '../body.ts';
import type { HostConfig } from './inspect.ts';
import type { ProjectService } from './project-service.ts';

type Privileges = NonNullable<ContainerSpec['privileges']>;

const SECURITY_OPTIONS = new Set(['no-new-privileges', 'seccomp', 'apparmor', 'label', 'systempaths']);

/** Converts security options, devices and shared namespaces. */
export function securityOf(service: ProjectService): Pick<ContainerSpec, 'privileges' | 'hostAccess'> {
  const { container, report } = service;
  const host = container.HostConfig;
  const valuesOf = securityOptionsOf(service);
  const seccomp = valuesOf('seccomp').at(-1) ?? 'builtin';
  if (seccomp !== 'builtin' && seccomp !== 'unconfined') {
    report.blocker(
      'has a custom seccomp profile, which a generated Compose file cannot contain; deploy the original file with swarm stack deploy, or remove the profile',
    );
  }
  const appArmor = valuesOf('apparmor').at(-1) ?? 'docker-default';
  const privileges = defined<Privileges>({
    noNewPrivileges: orOmit(!/^(?:0|f|false)$/i.test(valuesOf('no-new-privileges').at(-1) ?? 'false')),
    seccomp: seccomp === 'unconfined' ? { mode: 'unconfined' } : undefined,
    appArmor: appArmor === 'unconfined' ? { mode: 'disabled' } : undefined,
    seLinux: seLinuxOf(valuesOf('label'), host),
  });
  const hostAccess = defined<HostAccess>({
    privileged: host.Privileged,
    devices: host.Devices?.map(({ PathOnHost = '', PathInContainer, CgroupPermissions = 'rwm' }) => ({
      hostPath: PathOnHost,
      containerPath: PathInContainer ?? PathOnHost,
      permissions: CgroupPermissions,
    })),
    deviceRules: host.DeviceCgroupRules,
    gpus: gpusOf(service),
    ...namespacesOf(service),
    cgroupParent: host.CgroupParent,
    appArmorProfile: appArmor === 'unconfined' || appArmor === 'docker-default' ? undefined : appArmor,
    // Clients turn `systempaths=unconfined` into an empty list.
    systemPaths: host.MaskedPaths?.length === 0 && host.Privileged !== true ? 'unconfined' : undefined,
  });
  return { privileges: orOmit(privileges), hostAccess: orOmit(hostAccess) };
}

/** Returns a lookup of the values of each security option, and reports unknown options. */
function securityOptionsOf({ container, report }: ProjectService): (name: string) => string[] {
  const options = (container.HostConfig.SecurityOpt ?? []).map((option) => {
    const [, name = '', value = ''] = /^([^:=]*)[:=]?(.*)$/s.exec(option) ?? [];
    return { name, value };
  });
  for (const { name, value } of options) {
    if (!SECURITY_OPTIONS.has(name) && value !== 'false') {
      report.blocker(`has the security option ${name}, which is not supported; remove it from security_opt`);
    }
  }
  return (name) => options.filter((option) => option.name === name).map(({ value }) => value);
}

/** Docker adds `label=disable` to a container that is privileged or shares the host's PID or IPC namespace. */
function seLinuxOf(labels: readonly string[], host: HostConfig): Privileges['seLinux'] {
  const isImplied = host.Privileged === true || host.PidMode === 'host' || host.IpcMode === 'host';
  const part = (name: string): string | undefined =>
    labels.findLast((label) => label.startsWith(`${name}:`))?.slice(name.length + 1);
  return orOmit(
    defined({
      disable: orOmit(labels.includes('disable') && !isImplied),
      user: part('user'),
      role: part('role'),
      type: part('type'),
      level: part('level'),
    }),
  );
}

function namespacesOf({ container, report }: ProjectService): HostAccess {
  const host = container.HostConfig;
  for (const [key, mode] of Object.entries({ pid: host.PidMode, ipc: host.IpcMode })) {
    if (mode?.startsWith('container:') === true) {
      report.blocker(
        `shares the ${key.toUpperCase()} namespace of another container, which is not supported; remove ${key}, or run both programs in one container`,
      );
    }
  }
  if (host.IpcMode === 'none') {
    report.difference('has ipc: none and will get a private /dev/shm; set shm_size to limit it');
  }
  const hostMode = (mode: string | undefined): 'host' | undefined => (mode === 'host' ? mode : undefined);
  // With cgroup v1, `host` is Docker's default. Only then does a started container report `OomKillDisable`.
  const isCgroupV1 = host.OomKillDisable !== undefined;
  return {
    pidMode: hostMode(host.PidMode),
    ipcMode: hostMode(host.IpcMode),
    utsMode: hostMode(host.UTSMode),
    cgroupMode: isCgroupV1 ? undefined : hostMode(host.CgroupnsMode),
    usernsMode: hostMode(host.UsernsMode),
  };
}

function gpusOf({ container, report }: ProjectService): GpuRequest[] | undefined {
  const requests = container.HostConfig.DeviceRequests ?? [];
  const gpus = requests.flatMap(({ Driver, Count = 0, DeviceIDs, Capabilities = [] }): GpuRequest[] => {
    const capabilities = Capabilities.flat();
    const others = capabilities.filter((capability) => capability !== 'gpu').join(', ');
    if (Driver !== 'cdi' && Driver !== 'nvidia' && !capabilities.includes('gpu')) {
      report.blocker(`requests devices that are not GPUs (${others}); list them under devices`);
      return [];
    }
    if (others !== '') {
      report.difference(
        `requests the GPU capabilities ${others}, and will get those of the node's CDI file; check that they are included`,
      );
    }
    return [{ driver: Driver, count: Count > 0 ? Count : undefined, ids: DeviceIDs }];
  });
  return orOmit(gpus);
}
