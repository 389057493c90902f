import { isLoopbackHost } from '@skep/kernel';

import type { HostRequirement } from '../base/host-requirement.ts';
import { isRemoteLogDriver, logAddressOf } from '../containers/log-address.ts';
import type { TaskSpec } from '../services/service.ts';

const FILE_OPTIONS = ['syslog-tls-ca-cert', 'syslog-tls-cert', 'syslog-tls-key'];

/**
 * Returns the host permissions that a log driver requires. `swarmd` connects to the receiver and reads the TLS files as
 * root, outside the container. The descriptions omit the values, because log options are masked for some roles.
 */
export function logRequirements(logDriver: TaskSpec['logDriver']): HostRequirement[] {
  const { name = '', options = {} } = logDriver ?? {};
  const address = isRemoteLogDriver(name) ? logAddressOf(name, options) : undefined;
  if (address === undefined) {
    return [];
  }
  const receiver = JSON.stringify([name, address]);
  const requirement = (right: HostRequirement['right'], what: string, option: string): HostRequirement => ({
    right,
    what,
    path: options[option] ? `task.logDriver.options.${option}` : 'task.logDriver.name',
    // A file is granted only for one receiver, to which it may be a credential.
    grants: [`log:${JSON.stringify([receiver, option, options[option] ?? ''])}`],
  });
  const files = FILE_OPTIONS.filter((option) => options[option]).map((option) =>
    requirement('host.paths', `reads a host file for the log option ${option}`, option),
  );
  if ('path' in address) {
    return [
      requirement('host.paths', 'sends logs to a Unix socket of the host', `${name}-address`),
      ...files,
    ];
  }
  return isLoopbackHost(address.host.replace(/%.*/, ''))
    ? [
        requirement('host.network', 'sends logs to a loopback address of the host', `${name}-address`),
        ...files,
      ]
    : files;
}
