import type { Reason } from '@skep/reasons';

import type { Finding } from '../finding.ts';
import { CLUSTER } from '../subjects.ts';

/** Returns advice about the cluster. It raises no alert. */
export function clusterHint(code: string, params: Reason['params'] = {}): Finding {
  return { subject: CLUSTER, severity: 'info', reason: { code, params } };
}
