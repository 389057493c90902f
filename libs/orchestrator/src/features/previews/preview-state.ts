import { SwarmError, defined } from '@skep/kernel';
import {
  qualifiedName,
  shortName,
  type Deployment,
  type Preview,
  type PreviewHead,
  type PreviewSettings,
  type PreviewState,
} from '@skep/model';
import { projectOf, type ReadTx } from '@skep/store';

import { deploymentsOf } from '../../core/commands/deployments.ts';

/** Returns undefined if a stack has no previews, or has moved into their project. */
export function previewSettingsOf(tx: ReadTx, source: string): PreviewSettings | undefined {
  const settings = tx.byName('stack', source)?.git?.previews;
  return settings?.project === projectOf(tx, source) ? undefined : settings;
}

/** Returns the qualified name of the stack whose backups seed the previews of `source`. */
export const seedStackOf = (tx: ReadTx, source: string, seed: { readonly stack: string }): string =>
  qualifiedName(projectOf(tx, source), seed.stack);

/** Returns the previews of a stack, newest first. */
export const previewsOf = (tx: ReadTx, source: string): Preview[] =>
  tx
    .list('preview')
    .filter((preview) => preview.source === source)
    .sort(byNewest);

export const byNewest = (a: Preview, b: Preview): number =>
  b.createdAtMs - a.createdAtMs ||
  (b.head.pullRequest?.number ?? 0) - (a.head.pullRequest?.number ?? 0) ||
  (a.id < b.id ? -1 : 1);

/** Returns the name of a preview without its project, which is also the first label of its host name. */
export const previewLabelOf = ({ id }: Pick<Preview, 'id'>): string => id.slice(id.indexOf('--') + 2);

/** @throws SwarmError `not_found`. */
export function resolvePreview(tx: ReadTx, source: string, ref: string): Preview {
  const all = previewsOf(tx, source);
  const found =
    all.find(({ head }) => String(head.pullRequest?.number) === ref.replace(/^#/, '')) ??
    all.find((preview) => preview.id === ref || previewLabelOf(preview) === ref) ??
    all.find(({ head }) => head.branch === ref && head.pullRequest?.isFork !== true);
  if (found === undefined) {
    throw new SwarmError(
      'not_found',
      `stack ${source} has no preview ${ref}; see "swarm preview ls ${source}"`,
    );
  }
  return found;
}

/** Whether no user with write access has chosen the code of a head. */
export const needsApproval = ({ pullRequest, isBot }: PreviewHead): boolean =>
  pullRequest?.isFork === true || isBot === true;

/** Returns the commit that may be deployed. For a fork or a bot, that is the approved one. */
export const permittedCommitOf = ({ head, approval }: Preview): string | undefined =>
  needsApproval(head) ? approval?.commit : head.commit;

export const attemptKeyOf = (preview: Preview, { setAtMs }: PreviewSettings): string =>
  [permittedCommitOf(preview), setAtMs, preview.activeAtMs].join('/');

/** Returns the name that a volume, network, secret or config has in a preview. The stack's own name is left out of it. */
export function nameInPreview(tx: ReadTx, { id, source }: Preview, name: string): string {
  if (name.startsWith(`${id}_`)) {
    return name;
  }
  const stacks = [source, previewSettingsOf(tx, source)?.seed?.stack ?? source];
  const short = (text: string): string => shortName(projectOf(tx, text), text);
  const prefix = stacks.map((stack) => `${short(stack)}_`).find((each) => short(name).startsWith(each)) ?? '';
  return `${id}_${short(name).slice(prefix.length)}`;
}

export interface PreviewStatus {
  readonly state: PreviewState;
  readonly deployment?: Deployment | undefined;
  readonly error?: string | undefined;
}

export function previewStatusOf(tx: ReadTx, preview: Preview): PreviewStatus {
  const { id, head, removal, attempt, seed } = preview;
  const settings = previewSettingsOf(tx, preview.source);
  if (removal !== undefined || settings === undefined) {
    const ended = removal?.cause === 'unscrubbed' ? 'failed' : 'removed';
    return defined({ state: removal?.isDone === true ? ended : 'removing', error: removal?.error });
  }
  if (permittedCommitOf(preview) !== head.commit) {
    return { state: 'awaitingApproval' };
  }
  if (preview.isAdmitted !== true) {
    return { state: 'queued' };
  }
  if (attempt?.key !== attemptKeyOf(preview, settings)) {
    return { state: (seed?.phase ?? 'ready') === 'ready' ? 'deploying' : 'seeding' };
  }
  return resultOf(tx, id, attempt);
}

function resultOf(tx: ReadTx, id: string, attempt: NonNullable<Preview['attempt']>): PreviewStatus {
  // A deploy that changes nothing may have no record of its own.
  const deployment =
    tx.get('deployment', attempt.deploymentId ?? '') ?? deploymentsOf(tx, { kind: 'stack', name: id })[0];
  const error = attempt.error ?? deployment?.failure?.message;
  return defined({
    state: attempt.error === undefined ? stateOfDeployment(deployment) : 'failed',
    deployment,
    error,
  });
}

export function stateOfDeployment(deployment: Deployment | undefined): 'live' | 'failed' | 'deploying' {
  if (deployment?.liveAtMs !== undefined) {
    return 'live';
  }
  return deployment?.state === 'failed' || deployment?.state === 'rolledBack' ? 'failed' : 'deploying';
}
