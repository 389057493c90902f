import type { WireFloatingIp } from '@skep/wire';

import { floatingLabelOf } from '../../network/kernel/floating-label.ts';
import { HEALTH_PATH } from '../plan/health-check.ts';

/** 255 is reserved for a router that owns the address. */
const PRIORITY_MAX = 254;
const PRIORITY_STEP_MAX = 16;

export interface VrrpInstance extends NonNullable<WireFloatingIp['vrrp']> {
  readonly address: string;
  readonly iface: string;
  readonly httpPort: number;
}

/** Succeeds if the proxy on the port `$1` is healthy. keepalived runs it, so the check does not depend on swarmd. */
export const CHECK_SCRIPT = `exec 2>/dev/null 3<>"/dev/tcp/127.0.0.1/$1" || exit 1
printf 'GET ${HEALTH_PATH} HTTP/1.0\\r\\nHost: localhost\\r\\n\\r\\n' >&3
read -r _ status _ <&3
[ "$status" = 200 ]
`;

/**
 * Returns keepalived's configuration.
 *
 * - Advertisements are unicast, and accepted only from peers on the link, so other clusters may use the same router ID.
 * - Each peer has its own priority, which staggers their timers, so that only one of them takes over.
 * - The address is a /32, so the host never uses it as the source of its own connections.
 */
export function keepalivedConfig(instance: VrrpInstance, checkScriptPath: string): string {
  const { address, iface, httpPort, source, peers } = instance;
  const step = Math.min(PRIORITY_STEP_MAX, Math.floor(PRIORITY_MAX / peers.length));
  // Without a peer, keepalived would use multicast. A single node sends its advertisements to loopback instead.
  const others = peers.length > 1 ? peers.filter((peer) => peer !== source) : ['127.0.0.1'];
  return `global_defs {
  vrrp_version 3
  vrrp_priority -10
  vrrp_garp_master_refresh 60
  enable_script_security
  script_user root
  max_auto_priority -1
}
vrrp_script proxy {
  script "/bin/bash '${checkScriptPath}' ${String(httpPort)}"
  interval 1
  timeout 1
  fall 3
  rise 2
}
vrrp_instance skep {
  state BACKUP
  nopreempt
  interface ${iface}
  virtual_router_id ${String(Number(address.split('.').at(-1)) || 255)}
  priority ${String(PRIORITY_MAX - step * peers.indexOf(source))}
  advert_int 1
  unicast_src_ip ${source}
  unicast_peer {
${others.map((peer) => `    ${peer} min_ttl 255`).join('\n')}
  }
  virtual_ipaddress {
    ${address}/32 dev ${iface} label ${floatingLabelOf(iface)}
  }
  track_script {
    proxy
  }
}
`;
}
