import { closest, didYouMean } from '@skep/kernel/closest';
import { ok, type Result } from '@skep/kernel/errors';

import type { Labels } from '../base/meta.ts';
import { ALL_SETTINGS, INTERNAL_LABELS, type SETTINGS, type SettingLabel } from './registry.ts';
import { targetsOf, type LabelTarget, type Setting } from './setting.ts';
import { PLACEHOLDER, childNodeOf, settingTreeOf, type SettingNode } from './tree.ts';
import { invalid } from './value-types.ts';

type Declared = typeof SETTINGS;
type ValueOf<L extends SettingLabel> =
  | Extract<ReturnType<Declared[L]['type']['parse']>, { readonly ok: true }>['value']
  | (Declared[L] extends { readonly default: string } ? never : undefined);

const NAMED_ROUTE = /^skep\.domain-[^.]*/;
const ROOT = settingTreeOf();
const PATTERNS = [...ALL_SETTINGS.keys()].filter((label) => PLACEHOLDER.test(label));

/** Returns a label without its prefix `skep.`. */
export const settingNameOf = (label: string): string => label.slice('skep.'.length);

/** Returns a label as the registry spells it: without the name of a route, and with its placeholder. */
export function declaredLabelOf(label: string): string {
  const plain = label.replace(NAMED_ROUTE, 'skep.domain');
  return PATTERNS.find((each) => plain.startsWith(each.replace(PLACEHOLDER, ''))) ?? plain;
}

export const findSetting = (label: string): Setting | undefined => ALL_SETTINGS.get(declaredLabelOf(label));

/** Returns the group of a label, if it has one. The labels of a group only have a meaning together. */
export const settingGroupOf = (label: string): string | undefined =>
  /^skep\.(domain|autoscale|schedule)(?:\.|$)/.exec(declaredLabelOf(label))?.[1];

/** Returns the text of a label, or else its default, or else an empty string. */
export const settingText = (labels: Labels | undefined, label: SettingLabel): string =>
  labels?.[label] ?? ALL_SETTINGS.get(label)?.default ?? '';

/** Parses a label, or else its default. An error names the label. */
export function readSetting<L extends SettingLabel>(labels: Labels | undefined, label: L): Result<ValueOf<L>>;
export function readSetting(labels: Labels | undefined, label: string): Result<unknown> {
  const setting = ALL_SETTINGS.get(label);
  const text = labels?.[label] ?? setting?.default;
  const value = text === undefined || setting === undefined ? ok(undefined) : setting.type.parse(text);
  return value.ok ? value : invalid(`label ${label}: ${value.error.message}`);
}

/** Like {@link readSetting}, but an invalid value counts as absent. */
export function settingValue<L extends SettingLabel>(labels: Labels | undefined, label: L): ValueOf<L> {
  const value = readSetting(labels, label);
  return value.ok ? value.value : settingValue(undefined, label);
}

const lettersOf = (label: string): string => label.toLowerCase().replace(/[^a-z]/g, '');

/** The labels by their letters, to find one that differs only in case and separators. */
const BY_LETTERS = new Map([...ALL_SETTINGS.keys()].map((label) => [lettersOf(label), label]));

/** Corrects a label one segment at a time. A label that ends early is completed. */
function correctionsOf(node: SettingNode, prefix: string, [key, ...rest]: readonly string[]): string[] {
  const keys = [...node.children.keys()].filter((each) => each !== node.setting?.valueKey);
  if (key === undefined) {
    return node.setting === undefined ? keys.map((each) => `${prefix}.${each}`) : [prefix];
  }
  const candidates = childNodeOf(node, key) === undefined ? closest(key.slice(0, 40), keys) : [key];
  return candidates.flatMap((each) => {
    const child = childNodeOf(node, each);
    return child === undefined
      ? []
      : correctionsOf(child, child.label === node.label ? prefix : `${prefix}.${each}`, rest);
  });
}

/** Returns suggestions for an unknown label. */
export function similarLabels(label: string): string[] {
  const same = BY_LETTERS.get(lettersOf(label));
  const corrected = same === undefined ? correctionsOf(ROOT, 'skep', label.split('.').slice(1)) : [same];
  const inGroups = [...ALL_SETTINGS.keys()].filter((each) => each.endsWith(`.${settingNameOf(label)}`));
  return (corrected.length > 0 ? corrected : inGroups).slice(0, 3);
}

/** Returns why a label is unknown or its value is invalid, with the remedy. */
export function valueProblem(label: string, text: string): string | undefined {
  const value = findSetting(label)?.type.parse(text);
  if (value === undefined) {
    return `unknown label; ${didYouMean(similarLabels(label)) ?? 'see docs/reference/settings.md'}`;
  }
  return value.ok ? undefined : value.error.message;
}

/** Describes a `skep.*` label that is unknown, invalid or on the wrong kind of object. */
function labelProblem(label: string, text: string, target: LabelTarget): string | undefined {
  const isOurs = label.startsWith('skep.') || (/^skep/i.test(label) && BY_LETTERS.has(lettersOf(label)));
  if (!isOurs || INTERNAL_LABELS.has(label)) {
    return undefined;
  }
  const setting = findSetting(label);
  const targets = setting === undefined ? [target] : targetsOf(setting);
  if (!targets.includes(target)) {
    const how = targets[0] === 'service' ? ', with --label or under deploy.labels' : '';
    return `label ${label} has no effect on a ${target}; set it on the ${targets[0] ?? ''}${how}`;
  }
  const problem = valueProblem(label, text);
  return problem && `label ${label.slice(0, 200)}: ${problem}`;
}

/** Whether a problem with a label is an error. The others are warnings, because released versions accepted them. */
export function isEnforced(label: string, target: LabelTarget): boolean {
  const setting = findSetting(label);
  const [home] = setting === undefined ? ['service'] : targetsOf(setting);
  // A misspelled policy would leave the service open.
  const isStrict = settingGroupOf(label) !== undefined || label.startsWith('skep.network.');
  if (setting === undefined ? !isStrict : setting.tolerates === 'all') {
    return false;
  }
  return (
    target === home || (target === 'container' && home === 'service' && setting?.tolerates === undefined)
  );
}

/** Yields the problems on demand, because a suggestion is slow to compute. */
export function* labelProblems(
  labels: Labels | undefined,
  target: LabelTarget,
  isChecked: (label: string) => boolean = () => true,
): Generator<{ readonly label: string; readonly message: string }, undefined> {
  for (const [label, text] of Object.entries(labels ?? {})) {
    const message = isChecked(label) ? labelProblem(label, text, target) : undefined;
    if (message !== undefined) {
      yield { label, message };
    }
  }
}

/** Describes the first label that is an error on a volume. */
export const volumeLabelError = (labels: Labels | undefined): string | undefined =>
  labelProblems(labels, 'volume', (label) => isEnforced(label, 'volume')).next().value?.message;
