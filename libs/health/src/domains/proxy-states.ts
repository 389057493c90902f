import { isProxyNode, type Node, type ProxySettings } from '@skep/model';
import { nodeName, proxyReason, type Reason } from '@skep/reasons';

export interface ProxyState {
  readonly state: 'running' | 'failed' | 'unreachable' | 'excluded' | 'idle';
  readonly reason?: Reason;
}

/** Returns the state of a node's proxy in a cluster that has domains. */
export function proxyStateOf(node: Node, settings: ProxySettings): ProxyState {
  const params = { node: nodeName(node) };
  if (!isProxyNode(settings, node)) {
    return { state: 'excluded' };
  }
  if (node.status.state !== 'ready') {
    return { state: 'unreachable', reason: { code: 'proxy.unreachable', params } };
  }

  const reason = proxyReason(node);
  return reason === undefined ? { state: 'running' } : { state: 'failed', reason };
}

/** Returns what keeps the proxies from serving domains, with one reason per node. */
export function proxyReasons(nodes: readonly Node[], settings: ProxySettings): Reason[] {
  const states = nodes.map((node) => proxyStateOf(node, settings));
  return states.every(({ state }) => state === 'excluded')
    ? [{ code: 'proxy.noNodes', params: { label: settings.nodeLabel } }]
    : states.flatMap(({ reason }) => reason ?? []);
}
