import { isDeepEqual } from '@skep/kernel/deep-equal';
import type { ServiceSpec } from '@skep/model';

import { applyPatch, diffPatch } from '../changes/patch.ts';
import { toSpec } from './form-to-spec.ts';
import { linesOf, splitPair } from './option-text.ts';
import type { PayloadRow, ServiceForm } from './service-form.ts';
import { envOfRows } from './variable-rows.ts';

/** Editor state: the form, and the values and version that it is based on. */
export interface EditorState {
  readonly form: ServiceForm;
  readonly base: ServiceForm;
  readonly version: number;
}

/** The changes of an application that are not deployed yet, by service name. */
export type StagedChanges = Readonly<Record<string, EditorState>>;

/** Applies the difference between two forms to a spec. The parts of the spec that the user did not change stay as they are. */
export function editedSpec(spec: ServiceSpec, live: ServiceForm, form: ServiceForm): ServiceSpec {
  return applyPatch(spec, diffPatch(toSpec(live).spec, toSpec(form).spec)) as ServiceSpec;
}

/** Returns the parts of a form that count as one change each. */
function entriesOf({ env, labels, routes, secrets, ...fields }: ServiceForm): Record<string, unknown> {
  return Object.fromEntries([
    ...Object.entries(fields),
    ...Object.entries(Object.groupBy(envOfRows(env), (entry) => `env ${splitPair(entry)[0]}`)),
    ...linesOf(labels).map((line) => [`label ${splitPair(line)[0]}`, line]),
    ...routes.map((row) => [`route ${row.name}`, Object.keys(row.values).length === 0 ? undefined : row]),
    ...secrets.map(({ name, target, value }) => [`secret ${target || name}`, [name, value]]),
  ]) as Record<string, unknown>;
}

export function countChanges(base: ServiceForm, form: ServiceForm): number {
  const [before, after] = [entriesOf(base), entriesOf(form)];
  return Object.keys({ ...before, ...after }).filter((key) => !isDeepEqual(before[key], after[key])).length;
}

/** Replaces the new values of secrets. Undefined removes them. */
export function withSecretValues(staged: StagedChanges, replacement: string | undefined): StagedChanges {
  const replace = ({ value, ...row }: PayloadRow): PayloadRow =>
    value === undefined || replacement === undefined ? row : { ...row, value: replacement };
  return Object.fromEntries(
    Object.entries(staged).map(([name, { form, ...state }]) => [
      name,
      { form: { ...form, secrets: form.secrets.map(replace) }, ...state },
    ]),
  );
}

/** An emptied value is invalid, so after a reload its row asks for it again. */
export const redactStaged = (staged: StagedChanges): StagedChanges => withSecretValues(staged, '');

/** Returns the text of a label in the form's `labels`, as it was typed. */
export function labelText({ labels }: ServiceForm, label: string): string {
  return (
    labels
      .split('\n')
      .find((line) => line.startsWith(`${label}=`))
      ?.slice(label.length + 1) ?? ''
  );
}

/** Sets labels in the form's `labels`. An empty text removes its label. */
export function withLabels(
  { labels }: ServiceForm,
  changes: Readonly<Record<string, string>>,
): Pick<ServiceForm, 'labels'> {
  const kept = labels
    .split('\n')
    .filter((line) => line !== '' && !Object.hasOwn(changes, splitPair(line)[0]));
  const added = Object.entries(changes).flatMap(([label, text]) =>
    text.trim() === '' ? [] : `${label}=${text}`,
  );
  return { labels: [...kept, ...added].join('\n') };
}
