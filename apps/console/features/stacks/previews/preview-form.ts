import type { BodyOf, PreviewsView } from '@skep/contract';
import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';

import { durationInput } from '../../../edit/changes/value-text.ts';
import { durationIn, durationText } from '../../../ui/format/duration-field.ts';
import { valuesOf, variablesProblem } from '../git/git-form.ts';

export type PreviewSettings = NonNullable<PreviewsView['settings']>;
type Patch = BodyOf<'updatePreviews'>;
type Seed = NonNullable<Patch['seed']>;

const DAY_MS = 86_400_000;

/** The form of a stack without previews. It has the defaults of the API. */
const INITIAL = {
  domain: '',
  token: '',
  branches: '',
  project: 'previews',
  apiUrl: '',
  baseBranch: '',
  paths: '',
  variableChanges: '',
  maxCount: '10',
  expireAfterMs: '7d',
  sleepAfterMs: '15m',
  basicAuth: '',
  seed: '',
  seedVolumes: '',
  scrubService: '',
  scrubCommand: '',
  scrubDump: '',
  scrubLoad: '',
};

/** The text fields are named after the fields of the request, so its errors appear at them. */
export type TextKey = keyof typeof INITIAL;

export interface PreviewForm extends Readonly<Record<TextKey, string>> {
  readonly pullRequests: boolean;
  readonly forge: NonNullable<Patch['forge']> | 'auto';
  readonly isPublic: boolean;
  readonly isPasswordReset: boolean;
  readonly isUnscrubbed: boolean;
  readonly isTokenRemoved: boolean;
  readonly removedVariables: readonly string[];
}

export function formOf(settings: PreviewSettings | null): PreviewForm {
  const empty = {
    ...INITIAL,
    isPublic: false,
    isPasswordReset: false,
    isUnscrubbed: false,
    isTokenRemoved: false,
    removedVariables: [],
  };
  if (settings === null) {
    return { ...empty, pullRequests: true, forge: 'auto' };
  }
  const {
    domain,
    project,
    pullRequests,
    forge,
    seed,
    baseBranch = '',
    basicAuth = '',
    paths = [],
  } = settings;
  return {
    ...empty,
    domain,
    project,
    pullRequests,
    baseBranch,
    basicAuth,
    forge: forge?.kind ?? 'auto',
    apiUrl: forge?.apiUrl ?? '',
    branches: settings.branches.join(' '),
    paths: paths.join('\n'),
    maxCount: String(settings.maxCount),
    expireAfterMs: durationText(settings.expireAfterMs),
    sleepAfterMs: settings.sleepAfterMs === 0 ? '0' : durationText(settings.sleepAfterMs),
    isPublic: settings.isPublic === true,
    ...(seed && seedFieldsOf(seed)),
  };
}

function seedFieldsOf({ stack, volumes = [], scrub, isUnscrubbed }: Seed) {
  const { service = '', command = '', dump = '', load = '' } = scrub ?? {};
  return {
    seed: stack,
    seedVolumes: volumes.join(' '),
    isUnscrubbed: isUnscrubbed === true,
    scrubService: service,
    scrubCommand: command,
    scrubDump: dump,
    scrubLoad: load,
  };
}

const orNull = (text: string): string | null => (text.trim() === '' ? null : text.trim());

const wordsOf = (text: string): string[] => text.split(/\s+/).filter((word) => word !== '');

function seedOf(form: PreviewForm): Seed | null {
  const { scrubCommand: command, scrubDump: dump, scrubLoad: load } = form;
  const [stack, volumes] = [orNull(form.seed), wordsOf(form.seedVolumes)];
  const scrub = {
    service: form.scrubService.trim(),
    command,
    ...(orNull(dump + load) !== null && { dump, load }),
  };
  return stack === null
    ? null
    : {
        stack,
        ...(volumes.length > 0 && { volumes }),
        ...(form.isUnscrubbed ? { isUnscrubbed: true } : { scrub }),
      };
}

function seedChecks(seed: Seed | null) {
  const { scrub, volumes, isUnscrubbed } = seed ?? {};
  return [
    ['seedVolumes', isUnscrubbed !== true || volumes !== undefined],
    ['scrubService', scrub?.service !== ''],
    ['scrubCommand', scrub?.command.trim() !== ''],
    ['scrubDump', scrub?.dump?.trim() !== ''],
    ['scrubLoad', scrub?.load?.trim() !== ''],
  ] as const;
}

function requestOf(form: PreviewForm) {
  const paths = form.paths.split('\n').flatMap((line) => orNull(line) ?? []);
  const removed = form.removedVariables.map((name) => [name, null] as const);
  return {
    domain: form.domain.trim().toLowerCase(),
    project: form.project.trim(),
    pullRequests: form.pullRequests,
    token: form.isTokenRemoved ? null : (orNull(form.token) ?? undefined),
    forge: form.forge === 'auto' ? undefined : form.forge,
    apiUrl: orNull(form.apiUrl) ?? undefined,
    branches: wordsOf(form.branches),
    baseBranch: orNull(form.baseBranch),
    paths: paths.length === 0 ? null : paths,
    variableChanges: { ...Object.fromEntries(removed), ...valuesOf(form.variableChanges) },
    maxCount: Number(form.maxCount),
    expireAfterMs: durationIn(form.expireAfterMs, 60_000, 365 * DAY_MS),
    sleepAfterMs: durationIn(form.sleepAfterMs, 0, 0) ?? durationIn(form.sleepAfterMs, 10_000, 7 * DAY_MS),
    isPublic: form.isPublic,
    resetPassword: form.isPasswordReset || undefined,
    basicAuth: form.isPublic ? null : orNull(form.basicAuth),
    seed: seedOf(form),
  } satisfies Patch;
}

/** Returns only the fields that the user has changed. */
export function patchOf(form: PreviewForm, initial: PreviewForm): Patch {
  const before: Readonly<Record<string, unknown>> = requestOf(initial);
  return Object.fromEntries(
    Object.entries(requestOf(form)).filter(
      ([key, value]) => value !== undefined && JSON.stringify(value) !== JSON.stringify(before[key]),
    ),
  );
}

/** Returns the CLI command for a patch. It has neither the token nor the values of variables. */
export function commandOf(stack: string, { seed, variableChanges = {}, ...patch }: Patch): string {
  const flag = (name: string, value: string | number | boolean | null | undefined): string[] => {
    if (typeof value === 'string' || typeof value === 'number') {
      return [`--${name} ${shellQuoteIfNeeded(String(value))}`];
    }
    return value === undefined ? [] : [`--${value === true ? '' : 'no-'}${name}`];
  };
  const list = (name: string, values: readonly string[] | null | undefined) =>
    values === null || values?.length === 0
      ? flag(name, null)
      : (values ?? []).flatMap((value) => flag(name, value));
  const duration = (ms: number | undefined) => (ms === undefined ? ms : durationInput(ms));
  return [
    'swarm preview enable',
    flag('domain', patch.domain),
    patch.token === null ? '--no-token' : flag('token-file', patch.token && '-'),
    flag('forge', patch.forge),
    flag('api-url', patch.apiUrl),
    flag('into', patch.project),
    flag('pull-requests', patch.pullRequests),
    flag('base-branch', patch.baseBranch),
    list('branch', patch.branches),
    list('path', patch.paths),
    Object.entries(variableChanges).map(([name, value]) =>
      value === null ? `--env-rm ${name}` : `--env ${name}="$${name}"`,
    ),
    flag('max', patch.maxCount),
    flag('expire-after', duration(patch.expireAfterMs)),
    flag('sleep-after', duration(patch.sleepAfterMs)),
    flag('public', patch.isPublic),
    flag('reset-password', patch.resetPassword),
    flag('basic-auth', patch.basicAuth),
    flag('seed', seed && seed.stack),
    seed
      ? [
          list('seed-volume', seed.volumes ?? null),
          flag('scrub', seed.isUnscrubbed === true ? null : seed.scrub?.command),
          flag('scrub-service', seed.scrub?.service),
          flag('scrub-dump', seed.scrub && (seed.scrub.dump ?? null)),
          flag('scrub-load', seed.scrub?.load),
        ].flat()
      : [],
    stack,
  ]
    .flat()
    .join(' ');
}

/** Returns the fields that are missing or invalid, in the order of the dialog. */
export function invalidFields(form: PreviewForm, hasStoredToken: boolean) {
  const { domain, token, branches, project, maxCount, expireAfterMs, sleepAfterMs, seed } = requestOf(form);
  const hasToken = token === undefined ? hasStoredToken : token !== null;
  const checks = [
    ['domain', /^[^\s*/:]+$/.test(domain)],
    ['token', hasToken || !form.pullRequests],
    ['branches', form.pullRequests || branches.length > 0],
    ['project', project !== ''],
    ['maxCount', Number.isInteger(maxCount) && maxCount >= 1 && maxCount <= 100],
    ['expireAfterMs', expireAfterMs !== undefined],
    ['sleepAfterMs', sleepAfterMs !== undefined],
    [
      'variableChanges',
      variablesProblem(form.variableChanges) === undefined &&
        form.variableChanges.split('\n').every((line) => /^\s*($|\w+=)/.test(line)),
    ],
    ...seedChecks(seed),
  ] as const;
  return checks.filter(([, isValid]) => !isValid).map(([field]) => field);
}

/** Returns a URL if it is safe as a link. Those of a preview come from a Git server or from a pull request. */
export const webUrlOf = (url: string | undefined): string | undefined =>
  url !== undefined && /^https?:\/\//i.test(url) && URL.canParse(url) ? url : undefined;
