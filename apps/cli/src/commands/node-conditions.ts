import type { Node } from '@skep/model';
import { conditionFindings, say, type Finding as Reason, type Reader } from '@skep/reasons';

import type { Finding } from './volume/doctor.ts';

/** A failed check of `swarm doctor` for a reason: the problem, the remedy and its command. */
export function failedCheck(section: string, reason: Reason, reader: Reader): Finding {
  const { headline, next, command } = say(reason, reader);
  const lines = [`${section}: ${headline}`, next, ...(command === undefined ? [] : [command])];
  return { isOk: false, text: lines.join('\n       ') };
}

/** One failed check per condition of each node. */
export function checkConditions(nodes: readonly Node[], reader: Reader): Finding[] {
  return nodes.flatMap(conditionFindings).map((reason) => failedCheck('nodes', reason, reader));
}
