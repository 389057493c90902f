import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import type { ServiceSpec } from '@skep/model';
import {
  AUTOSCALE_METRICS,
  AUTOSCALE_OPTIONS,
  autoscaleLabelOf,
  isAutoscaleLabel,
  parseAutoscale,
  type AutoscaleOption,
} from '@skep/model/autoscale-labels';

/** The text of each field. An empty field has no label. */
export type AutoscaleForm = Readonly<Record<AutoscaleOption, string>>;

export function formOf({ labels }: ServiceSpec): AutoscaleForm {
  const entries = AUTOSCALE_OPTIONS.map((option) => [option, labels?.[autoscaleLabelOf(option)] ?? '']);
  return Object.fromEntries(entries) as AutoscaleForm;
}

function labelsOf(form: AutoscaleForm): Record<string, string> {
  const entries = AUTOSCALE_OPTIONS.map(
    (option) => [autoscaleLabelOf(option), form[option].replaceAll(' ', '')] as const,
  );
  return Object.fromEntries(entries.filter(([, text]) => text !== ''));
}

/** Returns the merge patch that replaces all autoscaling labels. Without a form, it removes them. */
export function autoscalePatch(
  spec: ServiceSpec,
  form?: AutoscaleForm,
): { labels: Record<string, string | null> } {
  const stored = Object.keys(spec.labels ?? {}).filter(isAutoscaleLabel);
  return {
    labels: { ...Object.fromEntries(stored.map((label) => [label, null])), ...(form && labelsOf(form)) },
  };
}

export interface FormProblem {
  readonly field: AutoscaleOption;
  readonly code: 'count' | 'range' | 'target' | 'cpu' | 'memory' | 'requests' | 'window';
}

/** Validates a form with the manager's parser, and returns the first problem. */
export function problemOf(spec: ServiceSpec, form: AutoscaleForm): FormProblem | undefined {
  const others = Object.entries(spec.labels ?? {}).filter(([label]) => !isAutoscaleLabel(label));
  const parsed = parseAutoscale({ ...spec, labels: { ...Object.fromEntries(others), ...labelsOf(form) } });
  if (parsed.type === 'on') {
    return undefined;
  }
  const label = parsed.type === 'invalid' ? parsed.label : undefined;
  const field = AUTOSCALE_OPTIONS.find((option) => autoscaleLabelOf(option) === label) ?? 'max';
  if (field === 'min' || field === 'max') {
    return { field, code: field === 'min' && Number(form.min) > Number(form.max) ? 'range' : 'count' };
  }
  if (field === 'up-window' || field === 'down-window') {
    return { field, code: 'window' };
  }
  return { field, code: form[field].trim() === '' ? 'target' : field };
}

/** Returns the equivalent CLI command. */
export function commandOf(spec: ServiceSpec, form: AutoscaleForm): string {
  const [stored, labels] = [formOf(spec), labelsOf(form)];
  const flags = AUTOSCALE_OPTIONS.flatMap((option) => {
    const isRemovedTarget = stored[option] !== '' && AUTOSCALE_METRICS.some((metric) => metric === option);
    const text = labels[autoscaleLabelOf(option)] ?? (isRemovedTarget ? 'off' : undefined);
    return text === undefined ? [] : [`--${option} ${shellQuoteIfNeeded(text)}`];
  });
  return ['swarm service autoscale set', ...flags, spec.name].join(' ');
}
