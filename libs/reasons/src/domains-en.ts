/** The English texts about domains and the ingress proxy. */
export const domainsEn = {
  problems: {
    'domain.unverified': 'It is unknown whether {domain} works: no recent request was served.',
    'start.listen': 'The task is waiting for its port {port} to accept connections.',
    'domain.conflict': '{domain} is not served, because it conflicts with {other} of {holder}.',
    'domain.incoming': '{holder} serves {domain} until {service} is ready.',
    'domain.noTasks': 'Requests to {domain} fail, because no task of {service} is running and ready.',
    'domain.refused':
      'Requests to {domain} fail, because the tasks of {service} accept no connections on port {port}.',
    'domain.failing':
      'The latest requests to {domain} ({service}, port {port}) all failed with a server error (5xx).',
    'domain.maintenance': '{domain} is in maintenance mode, and responds with status 503.',
    'domain.authMissing':
      'Requests to {domain} fail, because no authentication service has the domain {auth}.',
    'domain.authDown':
      'Requests to {domain} fail, because no task of its authentication service {service} is running.',
    'proxy.noNodes': 'No proxy runs, because no node has the label {label}.',
    'proxy.unreachable':
      '{node} is not connected to the leader, so its proxy is down or has outdated routes.',
    'proxy.others': 'Other nodes that cannot serve domains: {count}.',
    'node.proxyMissing': '{node} cannot serve domains: HAProxy is not installed.',
    'node.proxyPortInUse':
      '{node} cannot serve domains on port {ports}: another process or a service is using it.',
    'node.proxyFailed': 'The proxy on {node} does not have the current routes: {error}',
  },
  next: {
    'domain.unverified': 'Send a request to the domain.',
    'start.listen':
      'If this lasts, check the port and that the application listens on 0.0.0.0. To skip the wait, set the service label skep.port-readiness=false.',
    'domain.conflict': 'Remove the domain from one of them.',
    'domain.incoming': 'If this lasts, check the tasks of {service}.',
    'domain.noTasks': 'Check the tasks of {service}.',
    'domain.refused': 'Set the port of the domain to the one that the application listens on, at 0.0.0.0.',
    'domain.failing':
      'Read the logs of {service}. After status 502, check that its port {port} serves HTTP, and set the port or protocol of the domain.',
    'domain.maintenance': 'To end it, remove the option maintenance from its route.',
    'domain.authMissing':
      'Set forward-auth to the exact domain of an HTTP route that has no forward-auth itself.',
    'domain.authDown': 'Check the tasks of {service}.',
    'proxy.noNodes': 'Add the label to a node, or remove it from the proxy settings.',
    'proxy.unreachable': 'Remove its address from DNS until it is back.',
    'proxy.others': 'Check the state of the proxy on each node.',
    'node.proxyMissing': 'Install the package haproxy on that host. The node retries automatically.',
    'node.proxyPortInUse':
      'Free the port, or select other ports or nodes in the proxy settings. The node retries automatically.',
    'node.proxyFailed': 'Read log/proxy.log in the data root of that host. The node retries automatically.',
  },
} as const;
