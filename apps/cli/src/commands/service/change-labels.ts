import type { ServiceSpec } from '@skep/model';

/** Applies flags to service labels: a string sets a label, `false` removes it, and `undefined` keeps it. */
export function changeLabels(
  spec: ServiceSpec,
  flags: Readonly<Record<string, string | false | undefined>>,
): ServiceSpec {
  const changes = Object.entries(flags).filter(([, value]) => value !== undefined);
  const labels = Object.entries({ ...spec.labels, ...Object.fromEntries(changes) }).filter(
    (label): label is [string, string] => typeof label[1] === 'string',
  );
  return changes.length === 0 ? spec : { ...spec, labels: Object.fromEntries(labels) };
}
