import { REBALANCE_LABEL, type RebalanceChoice, type ServiceSpec } from '@skep/model';

/** Sets the label for `--rebalance`, or removes it for the value `default`. */
export function applyRebalance(spec: ServiceSpec, choice: RebalanceChoice | undefined): ServiceSpec {
  if (choice === undefined) {
    return spec;
  }
  const { [REBALANCE_LABEL]: _previous, ...labels } = spec.labels ?? {};
  return { ...spec, labels: choice === 'default' ? labels : { ...labels, [REBALANCE_LABEL]: choice } };
}
