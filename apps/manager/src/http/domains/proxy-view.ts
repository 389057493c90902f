import type { ProxyView } from '@skep/contract';
import { proxyStateOf, type ProxyState } from '@skep/health';
import { isProxyNode, proxySettingsOf } from '@skep/model';
import { routeOwnersOf } from '@skep/orchestrator';
import { explainReason, type Reason, type Reader } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { nodeName } from '../../core/lookup.ts';

/** Returns a problem with its remedy. */
export function messageOf(reason: Reason, reader: Reader): string {
  const { headline, next } = explainReason(reason, reader);
  return `${headline} ${next}`;
}

export function toProxyView(tx: ReadTx, reader: Reader): ProxyView {
  const settings = proxySettingsOf(tx.cluster());
  const isIdle = routeOwnersOf(tx).length === 0;
  const nodes = tx.list('node').map((node) => {
    const { state, reason }: ProxyState =
      isIdle && isProxyNode(settings, node) ? { state: 'idle' } : proxyStateOf(node, settings);
    return {
      id: node.id,
      name: nodeName(node),
      state,
      ...(reason && { message: messageOf(reason, reader) }),
    };
  });
  return { settings, nodes: nodes.sort((a, b) => a.name.localeCompare(b.name)) };
}
