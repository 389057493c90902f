import type { ProxyView } from '@skep/contract';
import { isProxyNode, proxySettingsOf, supports, type Node, type ProxySettings } from '@skep/model';
import { routeOwnersOf } from '@skep/orchestrator';
import { explainReason, proxyReason, type Reason, type Reader } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { nodeName } from '../../core/lookup.ts';

export interface ProxyState {
  readonly state: 'running' | 'failed' | 'unreachable' | 'outdated' | 'excluded' | 'idle';
  readonly finding?: Reason;
}

/** Returns the state of a node's proxy in a cluster that has domains. */
export function proxyStateOf(node: Node, settings: ProxySettings): ProxyState {
  const params = { node: nodeName(node) };
  if (!isProxyNode(settings, node)) {
    return { state: 'excluded' };
  }
  if (node.status.state !== 'ready') {
    return { state: 'unreachable', finding: { code: 'proxy.unreachable', params } };
  }
  if (!supports(node, 'ingressProxy')) {
    return { state: 'outdated', finding: { code: 'proxy.outdated', params } };
  }
  const finding = proxyReason(node);
  return finding === undefined ? { state: 'running' } : { state: 'failed', finding };
}

/** Returns a problem with its remedy. */
export function messageOf(finding: Reason, reader: Reader): string {
  const { headline, next } = explainReason(finding, reader);
  return `${headline} ${next}`;
}

export function toProxyView(tx: ReadTx, reader: Reader): ProxyView {
  const settings = proxySettingsOf(tx.cluster());
  const isIdle = routeOwnersOf(tx).length === 0;
  const nodes = tx.list('node').map((node) => {
    const { state, finding }: ProxyState =
      isIdle && isProxyNode(settings, node) ? { state: 'idle' } : proxyStateOf(node, settings);
    return {
      id: node.id,
      name: nodeName(node),
      state,
      ...(finding && { message: messageOf(finding, reader) }),
    };
  });
  return { settings, nodes: nodes.sort((a, b) => a.name.localeCompare(b.name)) };
}
