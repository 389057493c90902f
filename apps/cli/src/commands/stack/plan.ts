import { mergeServices, locateInTexts, type NamedText } from '@skep/compose';
import type { FieldChange, FieldProblem, Plan, PlanAction } from '@skep/contract';
import { hideSecretsInField } from '@skep/kernel/hide-secrets';

import { note } from '../../terminal/output.ts';

/** A Compose warning that the CLI reports itself, with its file and line. */
export interface LocalWarning extends Pick<FieldProblem, 'path' | 'message'> {
  /** The line to print after the plan, whose warnings about data are more important. */
  readonly deferred?: string;
}

/** Whether a warning is about the `build` key of a service, as is that about images that are not built. */
const isUnbuiltWarning = ({ path }: LocalWarning): boolean => path.endsWith('.build');

/** Compares the text, because all Compose warnings share one code. A manager's other wording is printed, never dropped. */
function hasDuplicate(warnings: readonly LocalWarning[], { path, message }: LocalWarning): boolean {
  return warnings.some((warning) => warning.path === path && warning.message === message);
}

/** Omits the warnings about mounts that the plan does not confirm: only the managers know where a stack's data is. */
export function printDeferred(warnings: readonly LocalWarning[], plan?: Plan): void {
  const applies = ({ path, message }: LocalWarning): boolean =>
    plan === undefined || !/\.volumes\[\d+\]$/.test(path) || hasDuplicate(plan.warnings, { path, message });
  for (const line of warnings.filter(applies).flatMap(({ deferred }) => deferred ?? [])) {
    note(line);
  }
}

const SIGNS = { create: '+', update: '~', replace: '±', remove: '−', keep: '=' } as const;

/**
 * Renders a plan: one line per object with its changed fields, then the drift that is kept. Omits the managers'
 * warnings that duplicate `localWarnings`.
 */
export function renderPlan(
  plan: Plan,
  localWarnings: readonly LocalWarning[] = [],
  texts: readonly NamedText[] = [],
): string {
  const isReported = ({ path, message }: LocalWarning): boolean =>
    hasDuplicate(localWarnings, { path, message }) ||
    // The manager lists only the images that are not built yet, so its message can differ.
    (isUnbuiltWarning({ path, message }) && localWarnings.some(isUnbuiltWarning));
  const located = ({ line, message }: FieldProblem): string => {
    const location = line === undefined || texts.length === 0 ? undefined : locateInTexts(texts, line);
    return location === undefined ? message : `${message} (${location.name}:${String(location.line)})`;
  };
  const warnings = plan.warnings.filter((warning) => !isReported(warning)).map(({ message }) => message);
  const unchanged = plan.blockers.length === 0 ? ['nothing to change'] : [];
  const changed = plan.actions.filter(({ op }) => op !== 'keep').flatMap(renderAction);
  const { tasksStarted, tasksRestarted, tasksStopped } = plan.impact;
  return [
    ...changed,
    ...(changed.length === 0
      ? unchanged
      : [
          `tasks: ${String(tasksStarted)} started, ${String(tasksRestarted)} restarted, ${String(tasksStopped)} stopped`,
        ]),
    ...renderDrift(plan.actions.filter(({ op }) => op !== 'create')),
    ...mergeServices(warnings).map((message) => `warning: ${message}`),
    ...mergeServices(plan.blockers.map(located)).map((message) => `blocked: ${message}`),
  ].join('\n');
}

function renderAction({ op, kind, name, changes, effects = [] }: PlanAction): string[] {
  const shown = op === 'update' ? changes : [];
  return [
    `${SIGNS[op]} ${op} ${kind} ${name}`,
    ...effects.map(({ message }) => `    ${message}`),
    ...shown.map((change) => `    ${change.path}: ${formatValues(change).join(' → ')}`),
  ];
}

/** Renders manual changes. An object that would be created is reported as removed. */
export function renderDrift(actions: readonly PlanAction[]): string[] {
  const lines = actions.flatMap(({ op, kind, name, drift = [] }) =>
    op === 'create'
      ? [`    ${name}: the ${kind} was removed`]
      : drift.map((change) => {
          const [running, inFile] = formatValues(change);
          return `    ${name} ${change.path}: ${running} (Compose file: ${inFile})`;
        }),
  );
  return lines.length === 0
    ? []
    : ['drift since the last deploy is kept (use --reset to revert it):', ...lines];
}

const VALUE_MAX = 60;
/** The number of characters that a shortened value keeps before the first difference. */
const CONTEXT = 30;

/** A plan often ends up in a CI log. Marks a changed secret, which would otherwise look the same on both sides. */
function withoutSecrets({ path, before, after }: FieldChange): [unknown, unknown] {
  const [from, to] = [hideSecretsInField(path, before), hideSecretsInField(path, after)];
  if (!Array.isArray(before) || !Array.isArray(after) || !Array.isArray(from) || !Array.isArray(to)) {
    return [from, to];
  }
  const isChanged = (entry: unknown, index: number): entry is string =>
    typeof entry === 'string' && from.includes(entry) && !before.includes(after[index]);
  return [from, to.map((entry: unknown, index) => (isChanged(entry, index) ? `${entry} (changed)` : entry))];
}

/** Formats both values of a change. Long values are shortened around their first difference, such as an image tag. */
function formatValues(change: FieldChange): [string, string] {
  const [from = '', to = ''] = withoutSecrets(change).map((value) =>
    value === undefined ? '(none)' : JSON.stringify(value),
  );
  let common = 0;
  while (common < from.length && from[common] === to[common]) {
    common += 1;
  }
  const start = Math.max(from.length, to.length) > VALUE_MAX ? common - CONTEXT : 0;
  const shorten = (full: string): string => {
    const text = start > 0 ? `…${full.slice(start)}` : full;
    return text.length > VALUE_MAX ? `${text.slice(0, VALUE_MAX - 1)}…` : text;
  };
  return [shorten(from), shorten(to)];
}
