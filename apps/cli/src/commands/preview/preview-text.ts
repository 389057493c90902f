import type { PreviewView, PreviewsView } from '@skep/contract';
import { formatDurationMs } from '@skep/kernel';
import type { PreviewState } from '@skep/model';

import { ago, note, printList, type ListOptions } from '../../terminal/output.ts';

const STATES: Readonly<Record<PreviewState, string>> = {
  awaitingApproval: 'needs approval',
  queued: 'queued',
  seeding: 'restoring data',
  deploying: 'deploying',
  live: 'live',
  failed: 'failed',
  removing: 'removing',
  removed: 'removed',
};

export function stateText({ state, isSleeping, isDegraded }: PreviewView): string {
  if (isDegraded === true) {
    return 'degraded';
  }
  return state === 'live' && isSleeping === true ? 'sleeping' : STATES[state];
}

function sourceText({ pullRequest, branch }: PreviewView): string {
  const fork = pullRequest?.isFork === true ? ` (fork of ${pullRequest.author})` : '';
  return pullRequest === undefined ? branch : `#${String(pullRequest.number)} ${branch}${fork}`;
}

function expiryText({ expiresAtMs }: PreviewView, nowMs: number): string {
  const leftMs = Math.max(0, (expiresAtMs ?? 0) - nowMs);
  const unitMs = leftMs > 3_600_000 ? 3_600_000 : 60_000;
  return expiresAtMs === undefined ? '' : `in ${formatDurationMs(Math.ceil(leftMs / unitMs) * unitMs)}`;
}

/** Returns what a user should know or do, in addition to the table. */
function notesOf(
  stack: string,
  { settings, items, error, checkedAtMs }: PreviewsView,
  nowMs: number,
): string[] {
  const ofItems = items.flatMap(({ name, state, commit, pullRequest, error: failure }) => {
    const command = `swarm preview approve --commit ${commit.slice(0, 12)} ${stack} ${String(pullRequest?.number ?? name)}`;
    const approval =
      state === 'awaitingApproval' ? [`Review ${pullRequest?.url ?? name}, then run: ${command}`] : [];
    return failure === undefined ? approval : [`${name}: ${failure}`];
  });
  if (settings === null) {
    return [...ofItems, `Previews are off. Turn them on with: swarm preview enable --domain DOMAIN ${stack}`];
  }
  const last = checkedAtMs === undefined ? '' : ` (last success: ${ago(checkedAtMs, nowMs)})`;
  return [
    ...ofItems,
    ...(error === undefined ? [] : [`warning: ${error}${last}`]),
    ...(items.length === 0 && error === undefined ? ['No pull request or branch has a preview yet.'] : []),
  ];
}

export function printPreviews(stack: string, view: PreviewsView, options: ListOptions): void {
  const nowMs = Date.now();
  printList<PreviewView>(
    {
      items: view.items,
      header: ['NAME', 'SOURCE', 'COMMIT', 'STATE', 'EXPIRES', 'URL'],
      row: (item) => [
        item.name,
        sourceText(item),
        item.commit.slice(0, 7),
        stateText(item),
        expiryText(item, nowMs),
        item.url ?? '',
      ],
      id: ({ name }) => name,
    },
    options,
  );
  notesOf(stack, view, nowMs).forEach(note);
}

function passwordText({ isPublic, basicAuth }: NonNullable<PreviewsView['settings']>): string {
  if (isPublic === true) {
    return 'none (public)';
  }
  return basicAuth === undefined ? 'generated' : `secret ${basicAuth}`;
}

export function formatSettings(settings: NonNullable<PreviewsView['settings']>): string {
  const { forge, baseBranch, branches, seed, sleepAfterMs } = settings;
  const rows = {
    Domain: `*.${settings.domain}`,
    Project: settings.project,
    'Git server': forge === undefined ? 'no token' : `${forge.path} at ${forge.apiUrl} (${forge.kind})`,
    'Pull requests': settings.pullRequests ? `into ${baseBranch ?? 'any branch'}` : 'none',
    Branches: branches.join(', ') || undefined,
    'Compose files': settings.paths?.join(', '),
    Variables: settings.variableNames.join(', ') || undefined,
    Maximum: String(settings.maxCount),
    'Expire after': formatDurationMs(settings.expireAfterMs),
    'Sleep after': sleepAfterMs === 0 ? 'never' : formatDurationMs(sleepAfterMs),
    Password: passwordText(settings),
    Data:
      seed &&
      `latest backup of ${seed.stack}, ${seed.scrub ? `scrubbed in ${seed.scrub.service}` : 'not scrubbed'}`,
    Volumes: seed?.volumes?.join(', '),
    'Deployed for': settings.owner,
  };
  return Object.entries(rows)
    .flatMap(([name, value]) => (value === undefined ? [] : `${`${name}:`.padEnd(15)}${value}`))
    .join('\n');
}
