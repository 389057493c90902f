import { differs, fields, honoured, noEffect, rejected, under } from './rows.ts';

export const WINDOWS_ONLY = 'Windows only';
export const NO_SELINUX = 'Docker needs `--selinux-enabled`; Skep sets no SELinux labels';

export const HEALTHCHECK = under('Healthcheck', 'Test Interval Timeout Retries StartPeriod StartInterval');

export const MOUNT = fields(
  'Type Source Target ReadOnly',
  rejected('Type=npipe Type=cluster', 'use a bind, volume or tmpfs mount'),
  noEffect('Consistency', 'Docker Desktop only'),
  under(
    'BindOptions',
    'Propagation NonRecursive CreateMountpoint ReadOnlyNonRecursive ReadOnlyForceRecursive',
  ),
  under('VolumeOptions', 'NoCopy Labels Subpath', under('DriverConfig', 'Name Options')),
  under('TmpfsOptions', 'SizeBytes Mode Options'),
);

export const NETWORK_ENDPOINT = fields(
  'Links Aliases MacAddress DriverOpts GwPriority',
  under('IPAMConfig', 'IPv4Address IPv6Address', honoured('LinkLocalIPs', 'IPv6 addresses are rejected')),
  differs('NetworkID', 'the key or the path selects the network, even if this ID names another one'),
  noEffect(
    'EndpointID Gateway IPAddress IPPrefixLen IPv6Gateway GlobalIPv6Address GlobalIPv6PrefixLen DNSNames',
    'response fields',
  ),
);
