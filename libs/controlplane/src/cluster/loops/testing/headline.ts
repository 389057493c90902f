import { explainReason, serviceProblem } from '@skep/reasons';
import { LANGUAGES } from '@skep/reasons/languages';
import type { ReadTx } from '@skep/store';

import { serviceSummary } from '../../../consensus/state/service-summary.ts';

/** Returns the English description of a service's problem, if it has one. */
export function headlineOf(
  { store, nowMs }: { readonly store: { view(): ReadTx }; readonly nowMs: number },
  id: string,
): string | undefined {
  const tx = store.view();
  const service = tx.get('service', id)!;
  const reason = serviceProblem(service, serviceSummary(tx, service, nowMs), (nodeId) =>
    tx.get('node', nodeId),
  );
  return reason && explainReason(reason, { texts: LANGUAGES.en, time: String }).headline;
}
