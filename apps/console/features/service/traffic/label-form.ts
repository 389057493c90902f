import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import type { ServiceSpec } from '@skep/model';
import { readSetting, settingNameOf } from '@skep/model/settings';
import { SLEEP_LABEL, SLEEP_TIMEOUT_LABEL } from '@skep/model/sleep';
import { CANARY_LABELS, STAGE_LABELS, STRATEGY_LABEL } from '@skep/model/update-strategy';

export const STRATEGY_LABELS = [STRATEGY_LABEL, ...CANARY_LABELS, ...STAGE_LABELS] as const;
export const SLEEP_LABELS = [SLEEP_LABEL, SLEEP_TIMEOUT_LABEL] as const;

export type TrafficLabel = (typeof STRATEGY_LABELS)[number] | (typeof SLEEP_LABELS)[number];

/** The text of each field. An empty field has no label. */
export type LabelForm = Readonly<Partial<Record<TrafficLabel, string>>>;

/** The labels of a merge patch. Null removes a label. */
export type LabelChanges = Readonly<Record<string, string | null>>;

export const formOf = ({ labels }: ServiceSpec, keys: readonly TrafficLabel[]): LabelForm =>
  Object.fromEntries(keys.map((key) => [key, labels?.[key] ?? '']));

/** Returns the labels that have an effect with a strategy. The manager rejects the others. */
export function labelsOfStrategy(strategy: string | undefined): readonly TrafficLabel[] {
  if (strategy === 'canary') {
    return STRATEGY_LABELS;
  }
  return strategy === 'blue-green' ? [STRATEGY_LABEL, ...STAGE_LABELS] : [];
}

/** Returns what differs between a form and the stored labels. A label that is not `used` is removed. */
export function changesOf(spec: ServiceSpec, form: LabelForm, used: readonly TrafficLabel[]): LabelChanges {
  const changes = Object.entries(form).flatMap(([label, typed]) => {
    const text = used.some((each) => each === label) ? typed.trim() : '';
    return text === (spec.labels?.[label] ?? '') ? [] : [[label, text === '' ? null : text] as const];
  });
  return Object.fromEntries(changes);
}

export function withChanges(spec: ServiceSpec, changes: LabelChanges): ServiceSpec {
  const labels = Object.entries({ ...spec.labels, ...changes }).flatMap(([label, text]) =>
    text === null ? [] : [[label, text] as const],
  );
  return { ...spec, labels: Object.fromEntries(labels) };
}

/** Validates labels with the manager's parser. */
export const invalidLabels = ({ labels }: ServiceSpec, used: readonly TrafficLabel[]): TrafficLabel[] =>
  used.filter((label) => !readSetting(labels, label).ok);

/** Returns the equivalent CLI command. */
export function commandOf({ name }: ServiceSpec, changes: LabelChanges): string {
  const flags = Object.entries(changes).map(([label, text]) =>
    text === null
      ? `--label-rm ${label}`
      : `--${settingNameOf(label).replaceAll('.', '-')} ${shellQuoteIfNeeded(text)}`,
  );
  return ['swarm service update', ...flags, name].join(' ');
}
