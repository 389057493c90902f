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
    network('driver.mtu driver.overlay.vxlanid_list'),
    rejectedLater('encrypted', 'overlay traffic is not encrypted'),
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
    rejectedLater('awslogs fluentd gcplogs gelf journald splunk syslog *', ''),
  ),
  'Log option': fields(
    'max-size max-file',
    honoured('labels labels-regex env env-regex tag', 'shown by `docker logs --details`'),
    differs(
      'compress=true mode=non-blocking',
      'discarded, as is `max-buffer-size`; container create returns a warning',
    ),
    rejectedLater('*', 'as in Docker'),
  ),
  'Security option': fields(
    'apparmor no-new-privileges seccomp systempaths writable-cgroups',
    noEffect('label', NO_SELINUX),
    rejectedLater('*', 'as in Docker'),
  ),
} satisfies Readonly<Record<string, readonly Row[]>>;
