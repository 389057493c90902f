/** On a service: `false` keeps its tasks in place, and `true` declares that two tasks of a slot may overlap. */
export const REBALANCE_LABEL = 'skep.rebalance';

/** The values of the label. `default` means that the service has no label. */
export const REBALANCE_CHOICES = ['default', 'true', 'false'] as const;
export type RebalanceChoice = (typeof REBALANCE_CHOICES)[number];

/** An unknown value counts as `false`. */
export function rebalanceChoiceOf(labels: Readonly<Record<string, string>> | undefined): RebalanceChoice {
  const label = labels?.[REBALANCE_LABEL];
  if (label === undefined) {
    return 'default';
  }
  return label === 'true' ? 'true' : 'false';
}
