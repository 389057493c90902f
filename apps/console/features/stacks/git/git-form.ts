import { parseEnvFile } from '@skep/compose/env-file';
import type { BodyOf, StackGitView } from '@skep/contract';
import { LimitError } from '@skep/kernel/budget';
import { isDeepEqual } from '@skep/kernel/deep-equal';

import { durationIn, durationText } from '../../../ui/format/duration-field.ts';

export interface GitForm {
  readonly address: string;
  /** A branch, tag or commit. Empty means the default branch. */
  readonly ref: string;
  /** Compose files, one per line. Empty means Compose's default file names. */
  readonly paths: string;
  /** Name of a secret, or empty. */
  readonly secret: string;
  /** 0 disables polling. */
  readonly pollIntervalMs: number;
  /** `NAME=value`, one per line. */
  readonly variables: string;
  /** Names of the stored variables to remove. */
  readonly removedVariables?: readonly string[];
  readonly isPruning: boolean;
  readonly isBuilding: boolean;
  /** A node ID or name. Empty means the default build node. */
  readonly buildNode: string;
  /** A duration such as `30m`. Empty means the default. */
  readonly buildTimeout: string;
}

const MINUTE_MS = 60_000;
export const POLL_INTERVALS_MS = [
  0,
  MINUTE_MS,
  5 * MINUTE_MS,
  15 * MINUTE_MS,
  60 * MINUTE_MS,
  1_440 * MINUTE_MS,
] as const;

/** Returns the form state of a Git sync, or the defaults. Variable values are write-only, so they start empty. */
export function gitFormOf(view: StackGitView | undefined): GitForm {
  return {
    address: view?.address ?? '',
    ref: view?.ref ?? '',
    paths: (view?.paths ?? []).join('\n'),
    secret: view?.secret ?? '',
    pollIntervalMs: view === undefined ? 5 * MINUTE_MS : (view.pollIntervalMs ?? 0),
    variables: '',
    isPruning: view?.prune ?? true,
    isBuilding: view === undefined || view.build !== undefined,
    buildNode: view?.build?.node ?? '',
    buildTimeout: durationText(view?.build?.timeoutMs),
  };
}

export interface GitDraft {
  /** Name of a new stack. */
  readonly name: string;
  readonly form: GitForm;
  /** The settings from when the form was opened. A setting that has changed since must not look like an edit. */
  readonly base: StackGitView | undefined;
}

/** Removes the variables, which are write-only, and credentials that the user has put in the URL. */
export function redactGitDraft(draft: GitDraft): GitDraft {
  const { form, base } = draft;
  const address =
    form.address === base?.address ? form.address : form.address.replace(/^(\s*https?:\/\/).*@/i, '$1');
  return { ...draft, form: { ...form, address, variables: '' } };
}

const linesOf = (text: string): string[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');

function readVariables(text: string): Record<string, string> | LimitError {
  try {
    return Object.fromEntries(parseEnvFile(text, { file: 'variables', valueOf: () => undefined }).values);
  } catch (error: unknown) {
    if (error instanceof LimitError) {
      return error;
    }
    throw error;
  }
}

/** Returns the limit that the variables exceed, with its line. The form cannot be submitted then. */
export function variablesProblem(text: string): string | undefined {
  const values = readVariables(text);
  return values instanceof LimitError ? values.message : undefined;
}

/** Empty if there is a {@link variablesProblem}. */
export function valuesOf(text: string): Record<string, string> {
  const values = readVariables(text);
  return values instanceof LimitError ? {} : values;
}

type Build = NonNullable<StackGitView['build']>;

const timeoutOf = ({ buildTimeout }: GitForm): number | undefined =>
  durationIn(buildTimeout, 1_000, 1_440 * MINUTE_MS);

export function hasInvalidTimeout(form: GitForm): boolean {
  return form.isBuilding && form.buildTimeout.trim() !== '' && timeoutOf(form) === undefined;
}

function toBuild(node: string | undefined, timeoutMs: number | undefined): Build {
  return {
    ...(node === undefined || node === '' ? {} : { node }),
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
  };
}

/** Returns the fields that determine what is deployed. The manager deploys when one of them changes. */
function sourceOf(form: GitForm): BodyOf<'planStackGit'> {
  const [ref, secret, paths] = [form.ref.trim(), form.secret, linesOf(form.paths)];
  const variables = valuesOf(form.variables);
  return {
    address: form.address.trim(),
    ...(ref === '' ? {} : { ref }),
    ...(paths.length === 0 ? {} : { paths }),
    ...(secret === '' ? {} : { secret }),
    ...(Object.keys(variables).length === 0 ? {} : { variables }),
    ...(form.isPruning ? {} : { prune: false }),
    ...(form.isBuilding ? { build: toBuild(form.buildNode, timeoutOf(form)) } : {}),
  };
}

function variableChangesOf({ variables, removedVariables = [] }: GitForm): Record<string, string | null> {
  return { ...Object.fromEntries(removedVariables.map((name) => [name, null])), ...valuesOf(variables) };
}

/** A plan without `build` uses the stored setting, so turning builds off needs `null`. */
export function toPlanBody(form: GitForm, base: StackGitView | undefined): BodyOf<'planStackGit'> {
  if (base === undefined) {
    return sourceOf(form);
  }
  const { variables: _entered, ...source } = sourceOf(form);
  return {
    ...(base.build === undefined ? {} : { build: null }),
    ...source,
    variableChanges: variableChangesOf(form),
  };
}

export function toDeployBody(form: GitForm): BodyOf<'deployStackGit'> {
  return { ...sourceOf(form), ...(form.pollIntervalMs === 0 ? {} : { pollIntervalMs: form.pollIntervalMs }) };
}

/** The API replaces the whole build setting, so the parts that the user did not edit come from the current one. */
function buildPatch(form: GitForm, before: GitForm, current: Build | undefined): BodyOf<'updateStackGit'> {
  if (isDeepEqual(sourceOf(form).build, sourceOf(before).build)) {
    return {};
  }
  const node = form.buildNode === before.buildNode ? current?.node : form.buildNode;
  const timeoutMs = timeoutOf(form) === timeoutOf(before) ? current?.timeoutMs : timeoutOf(form);
  return { build: form.isBuilding ? toBuild(node, timeoutMs) : null };
}

/**
 * Builds a patch of the fields that the user has changed, so that other changes are preserved. `null` clears a field.
 * `base` has the settings from when the form was opened.
 */
export function toPatch(form: GitForm, base: StackGitView, current = base): BodyOf<'updateStackGit'> {
  const [before, after] = [toDeployBody(gitFormOf(base)), toDeployBody(form)];
  const variableChanges = variableChangesOf(form);
  const change = <K extends 'ref' | 'paths' | 'secret' | 'pollIntervalMs'>(key: K) =>
    isDeepEqual(before[key], after[key]) ? {} : { [key]: after[key] ?? null };
  return {
    ...(before.address === after.address ? {} : { address: after.address }),
    ...change('ref'),
    ...change('paths'),
    ...change('secret'),
    ...change('pollIntervalMs'),
    ...(Object.keys(variableChanges).length === 0 ? {} : { variableChanges }),
    ...(base.prune === form.isPruning ? {} : { prune: form.isPruning }),
    ...buildPatch(form, gitFormOf(base), current.build),
  };
}
