import { differs, fields, honoured, noEffect, rejectedLater, type Row } from './rows.ts';
import { NO_SELINUX } from './shared-fields.ts';

function network(names: string): string {
  return names.replaceAll(/\S+/g, 'com.docker.network.$&');
}

const DEFAULT_ONLY = "Docker's default value is accepted";

/**
 * Options by driver. `*` is any other key. The drivers check their own options, because the REST API and stacks reach
 * them without the Docker API.
 */
export const DRIVER_OPTIONS = {
  'Bridge network': fields(
    network(
      'bridge.name bridge.enable_icc bridge.enable_ip_masquerade bridge.host_binding_ipv4 driver.mtu enable_ipv4 enable_ipv6',
    ),
    rejectedLater(
      network(`bridge.gateway_mode_ipv4 bridge.gateway_mode_ipv6 bridge.inhibit_ipv4 bridge.default_bridge
       bridge.trusted_host_interfaces container_iface_prefix host_ipv4 host_ipv6 *`),
      DEFAULT_ONLY,
    ),
    noEffect('*', 'only stored'),
  ),
  'Macvlan network': fields(
    `parent macvlan_mode ${network('driver.mtu')}`,
    rejectedLater(network('bridge.*'), 'bridge networks only'),
    noEffect('*', 'only stored'),
  ),
  'Overlay network': fields(
    `encrypted ${network('driver.mtu driver.overlay.vxlanid_list')}`,
    rejectedLater(network('bridge.* host_ipv4 host_ipv6'), DEFAULT_ONLY),
    noEffect(`${network('bridge.name')} *`, 'only stored'),
  ),
  'Network endpoint': fields(network('endpoint.ifname endpoint.sysctls'), noEffect('*', 'only stored')),
  'Local volume': fields(
    'type device o',
    rejectedLater('size', 'volumes have no quotas'),
    rejectedLater('*', 'as in Docker'),
  ),
  'Log driver': fields(
    'json-file local none',
    differs('fluentd gelf journald syslog', 'a container also starts while the receiver is unreachable'),
    rejectedLater('awslogs gcplogs splunk *', ''),
  ),
  'Log option': fields(
    'max-size max-file mode=non-blocking max-buffer-size cache-disabled cache-max-size cache-max-file',
    honoured('labels labels-regex env env-regex tag', 'also shown by `docker logs --details`'),
    differs('compress=true', 'discarded; container create returns a warning'),
    noEffect('cache-compress', 'rotated logs are not compressed'),
    rejectedLater('*', 'except the options of the [remote drivers](../operations/log-drivers.md)'),
  ),
  'Security option': fields(
    'apparmor no-new-privileges seccomp systempaths writable-cgroups',
    noEffect('label', NO_SELINUX),
    rejectedLater('*', 'as in Docker'),
  ),
} satisfies Readonly<Record<string, readonly Row[]>>;
