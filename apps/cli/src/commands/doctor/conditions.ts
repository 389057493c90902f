import type { Node } from '@skep/model';
import { conditionReason, conditionReasons, explainReason, type Reason, type Reader } from '@skep/reasons';

import type { HostInfo } from '../../connection/host-info.ts';
import type { Finding } from './finding.ts';

/** Formats a reason as a failed `swarm doctor` check, with the problem, the remedy and its command. */
export function failedCheck(section: string, reason: Reason, reader: Reader): Finding {
  const { headline, next, command } = explainReason(reason, reader);
  const lines = [`${section}: ${headline}`, next, ...(command === undefined ? [] : [command])];
  return { isOk: false, text: lines.join('\n       ') };
}

/** One failed check per condition of each node. */
export function checkConditions(nodes: readonly Node[], reader: Reader): Finding[] {
  return nodes.flatMap(conditionReasons).map((reason) => failedCheck('nodes', reason, reader));
}

/** One failed check per condition that the local swarmd observes. These need no manager. */
export function checkHostConditions(
  { conditions = [], hostname = '', nodeId = '' }: HostInfo,
  reader: Reader,
): Finding[] {
  // A clone does not know the host name of its original.
  return conditions.map(({ kind, params }) =>
    failedCheck('this host', conditionReason(kind, kind === 'cloned' ? nodeId : hostname, params), reader),
  );
}
