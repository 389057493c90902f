import { REBALANCE_LABEL, type RebalanceChoice, type ServiceSpec } from '@skep/model';

import { changeLabels } from './change-labels.ts';

/** Sets the label for `--rebalance`, or removes it for the value `default`. */
export function applyRebalance(spec: ServiceSpec, choice: RebalanceChoice | undefined): ServiceSpec {
  return changeLabels(spec, { [REBALANCE_LABEL]: choice === 'default' ? false : choice });
}
