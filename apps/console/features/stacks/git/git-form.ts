import { parseEnvFile } from '@skep/compose/env-file';
import type { BodyOf, StackGitView } from '@skep/contract';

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
  readonly isPruning: boolean;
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
  };
}

const linesOf = (text: string): string[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');

function valuesOf(text: string): Record<string, string> {
  return Object.fromEntries(parseEnvFile(text, { valueOf: () => undefined }).values);
}

/** Returns the fields that determine what is deployed. */
export function sourceOf(form: GitForm): BodyOf<'planStackGit'> {
  const [ref, secret, paths] = [form.ref.trim(), form.secret, linesOf(form.paths)];
  const variables = valuesOf(form.variables);
  return {
    address: form.address.trim(),
    ...(ref === '' ? {} : { ref }),
    ...(paths.length === 0 ? {} : { paths }),
    ...(secret === '' ? {} : { secret }),
    ...(Object.keys(variables).length === 0 ? {} : { variables }),
  };
}

export function toDeployBody(form: GitForm): BodyOf<'deployStackGit'> {
  return {
    ...sourceOf(form),
    ...(form.pollIntervalMs === 0 ? {} : { pollIntervalMs: form.pollIntervalMs }),
    ...(form.isPruning ? {} : { prune: false }),
  };
}

/** Builds a patch of the changed fields. `null` clears a field. */
export function toPatch(form: GitForm, view: StackGitView): BodyOf<'updateStackGit'> {
  const [before, after] = [toDeployBody(gitFormOf(view)), toDeployBody(form)];
  const change = <K extends 'ref' | 'paths' | 'secret' | 'pollIntervalMs'>(key: K) =>
    JSON.stringify(before[key]) === JSON.stringify(after[key]) ? {} : { [key]: after[key] ?? null };
  return {
    ...(before.address === after.address ? {} : { address: after.address }),
    ...change('ref'),
    ...change('paths'),
    ...change('secret'),
    ...change('pollIntervalMs'),
    ...(after.variables === undefined ? {} : { variables: after.variables }),
    ...(view.prune === form.isPruning ? {} : { prune: form.isPruning }),
  };
}
