import type { Node } from '@skep/model';

import type { Reason } from './explain.ts';
import { conditionReasons } from './problems.ts';

/** Returns what keeps a node's ingress proxy from serving all domains, according to the node. */
export function proxyReason(node: Node): Reason | undefined {
  return conditionReasons(node).find(({ code }) => code.startsWith('node.proxy'));
}
