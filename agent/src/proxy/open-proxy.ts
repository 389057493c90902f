import { ensureServiceUser } from '../process/service-user.ts';
import { NodeFloatingIp, type NodeFloatingIpOptions } from './floating-ip/node-floating-ip.ts';
import { NodeProxy } from './node-proxy.ts';

const PROXY_USER = 'skep-proxy';

/** Creates the node's proxy and the floating IP that follows it. They take over the processes of the previous swarmd. */
export function openProxy(
  paths: { readonly proxyRunDir: string; readonly floatingIpRunDir: string; readonly logDir: string },
  ports: Omit<NodeFloatingIpOptions, 'runDir' | 'logDir'>,
): { readonly proxy: NodeProxy; readonly floatingIp: NodeFloatingIp } {
  const common = { ...ports, logDir: paths.logDir };
  const floatingIp = new NodeFloatingIp({ ...common, runDir: paths.floatingIpRunDir });
  const user = () => ensureServiceUser(PROXY_USER, 'for the proxy');
  return { floatingIp, proxy: new NodeProxy({ ...common, runDir: paths.proxyRunDir, user, floatingIp }) };
}
