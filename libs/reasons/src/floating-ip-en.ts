/** The English texts about the floating IP. */
export const floatingIpEn = {
  problems: {
    'floatingIp.idle':
      'No node holds the floating IP {address} yet, because the proxy starts with the first domain.',
    'floatingIp.paused': 'The leader does not manage the floating IP {address} during disaster recovery.',
    'floatingIp.unverified': 'It is unknown to which server the provider routes the floating IP {address}.',
    'floatingIp.unheld': 'No healthy proxy node holds the floating IP {address}.',
    'floatingIp.duplicate': 'Several nodes hold the floating IP {address}: {nodes}.',
    'floatingIp.disconnected':
      '{node} last held the floating IP {address}, but is not connected to the leader. Its routes may be outdated.',
    'floatingIp.noStandby': 'No other node can take over the floating IP {address}.',
    'floatingIp.hookFailed': 'The hook of the floating IP {address} failed: {error}',
    'floatingIp.unhealthy': 'The proxy on {node} fails its health check.',
    'floatingIp.otherSubnet': '{node} has no address in the subnet of {address}.',
    'floatingIp.noServerId': '{node} has no valid label {label}.',
    'floatingIp.tooMany': '{node} is not used, because {max} other nodes can hold the floating IP.',
    'node.keepalivedMissing': '{node} cannot hold the floating IP: keepalived is not installed.',
    'node.floatingIpFailed': '{node} cannot hold the floating IP: {error}',
    'node.floatingIpBlocked':
      'The firewall of {node} drops VRRP in chain "{chain}", so the node can take the floating IP while another one holds it.',
  },
  next: {
    'floatingIp.idle': 'Add a domain to a service, or set a domain for the console.',
    'floatingIp.paused': 'Finish the recovery with swarm recover.',
    'floatingIp.unverified': 'If this lasts, check the hook.',
    'floatingIp.unheld': 'Repair or activate a proxy node.',
    'floatingIp.duplicate':
      'Allow VRRP (IP protocol 112) between these nodes, and check that no host has the address in its own configuration.',
    'floatingIp.disconnected': 'Restore its connection, or shut it down so that the address moves.',
    'floatingIp.noStandby': 'Add, repair or activate a second proxy node.',
    'floatingIp.hookFailed': 'The leader retries automatically. Until it succeeds, the address cannot move.',
    'floatingIp.unhealthy': 'Read log/proxy.log in the data root of that host.',
    'floatingIp.otherSubnet': 'VRRP works only within one LAN.',
    'floatingIp.noServerId': 'Set it to the ID of the server at the provider.',
    'floatingIp.tooMany': 'To choose the nodes, set a node label in the proxy settings.',
    'node.keepalivedMissing': 'Install the package keepalived on that host. The node retries automatically.',
    'node.floatingIpFailed':
      'Read log/floating-ip.log in the data root of that host. The node retries automatically.',
    'node.floatingIpBlocked': 'Allow IP protocol 112 from the other proxy nodes. See docs/firewalls.md.',
  },
  events: { 'floating-ip.moved': 'Floating IP {address} moved to node {name}.' },
} as const;
