import type { Node } from '@skep/model';

import type { Finding } from './explain.ts';
import { conditionFindings } from './findings.ts';

/** Returns what keeps a node's ingress proxy from serving all domains, according to the node. */
export function proxyFinding(node: Node): Finding | undefined {
  return conditionFindings(node).find(({ code }) => code.startsWith('node.proxy'));
}
