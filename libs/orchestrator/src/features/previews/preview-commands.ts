import { SwarmError, defined } from '@skep/kernel';
import {
  DEFAULT_PROJECT,
  qualifiedName,
  type Preview,
  type PreviewOptions,
  type PreviewSettings,
} from '@skep/model';
import { projectOf, type ReadTx, type WriteTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { findProject } from '../../core/commands/find-project.ts';
import { usersOfSecret } from '../routes/basic-auth-users.ts';
import { changeStackGit } from '../stacks/stack-git.ts';
import { removalOf } from './plan-previews.ts';
import { assertSeed } from './preview-seed.ts';
import { needsApproval, resolvePreview } from './preview-state.ts';

/** @throws SwarmError `invalid_argument` with the field. */
export function assertPreviewOptions(
  tx: ReadTx,
  source: string,
  options: PreviewOptions,
  hasToken: boolean,
): void {
  const { project, pullRequests, branches, basicAuth, isPublic, seed } = options;
  if (project === DEFAULT_PROJECT || project === projectOf(tx, source)) {
    throw invalidField(
      'project',
      `previews in project ${project} could use its secrets and networks; choose a project of their own, such as previews`,
    );
  }
  if (pullRequests && !hasToken) {
    throw invalidField(
      'token',
      'pull requests need a token for the API of the Git server; set one, or preview only branches',
      'required',
    );
  }
  if (!pullRequests && branches.length === 0) {
    throw invalidField(
      'branches',
      'without pull requests, nothing would get a preview; add a branch pattern',
      'required',
    );
  }
  if (seed !== undefined) {
    assertSeed(tx, source, seed);
  }
  if (basicAuth !== undefined && isPublic === true) {
    throw invalidField('isPublic', 'public previews have no users; add --no-basic-auth or --no-public');
  }
  if (basicAuth !== undefined) {
    assertUsers(tx, project, basicAuth);
  }
}

function assertUsers(tx: ReadTx, project: string, name: string): void {
  const secret = tx.byName('secret', qualifiedName(project, name));
  if (secret === undefined) {
    const remedy =
      findProject(tx, project) === undefined ? `run "swarm project create ${project}", then ` : '';
    throw invalidField(
      'basicAuth',
      `project ${project} has no secret ${name}; ${remedy}create it with "swarm --project ${project} secret create ${name} FILE"`,
      'not_found',
    );
  }
  const users = usersOfSecret(secret, name);
  if (!users.ok) {
    throw invalidField('basicAuth', users.error.message);
  }
}

/** Stores the settings, or turns previews off. The controller then removes them. */
export function setPreviewSettings(tx: WriteTx, source: string, previews: PreviewSettings | undefined): void {
  changeStackGit(tx, source, (git) => defined({ ...git, previews }));
}

export interface PreviewTarget {
  readonly source: string;
  readonly preview: string;
}

/** @throws SwarmError `failed_precondition` while its removal is in progress. */
function resolveStable(tx: ReadTx, { source, preview: ref }: PreviewTarget): Preview {
  const preview = resolvePreview(tx, source, ref);
  const { removal } = preview;
  if (removal !== undefined && (removal.isDone !== true || removal.cause === 'closed')) {
    throw new SwarmError(
      'failed_precondition',
      `preview ${preview.id} is being removed; try again when the removal is complete`,
    );
  }
  return preview;
}

/** Allows the head commit of a fork or a bot. @throws SwarmError `version_conflict` if `commit` is another one. */
export function approvePreview(
  tx: WriteTx,
  input: PreviewTarget & { readonly commit: string; readonly by: string },
): Preview {
  const { id, head } = resolveStable(tx, input);
  if (!needsApproval(head)) {
    throw new SwarmError(
      'failed_precondition',
      `preview ${id} comes from neither a fork nor a bot, so it needs no approval`,
    );
  }
  if (!head.commit.startsWith(input.commit)) {
    const message = `preview ${id} is at commit ${head.commit}, not ${input.commit}; review that commit, then approve it`;
    throw new SwarmError('version_conflict', message, {
      fields: [{ path: 'commit', code: 'stale', message }],
    });
  }
  const approval = { commit: head.commit, by: input.by };
  return tx.patch('preview', id, { approval, activeAtMs: tx.nowMs, removal: undefined });
}

export function redeployPreview(tx: WriteTx, target: PreviewTarget): Preview {
  const { id, activeAtMs } = resolveStable(tx, target);
  return tx.patch('preview', id, { activeAtMs: Math.max(tx.nowMs, activeAtMs + 1), removal: undefined });
}

/** Idempotent. */
export function removePreview(tx: WriteTx, { source, preview: ref }: PreviewTarget): Preview {
  const preview = resolvePreview(tx, source, ref);
  return preview.removal === undefined || preview.removal.cause === 'outdated'
    ? tx.patch('preview', preview.id, removalOf('manual', tx.nowMs))
    : preview;
}

/** Records that the stack, the volumes and the images of a preview are deleted. */
export function completeRemoval(tx: WriteTx, id: string): void {
  const { removal } = tx.get('preview', id) ?? {};
  if (removal !== undefined) {
    const error = removal.cause === 'unscrubbed' ? removal.error : undefined;
    tx.patch('preview', id, {
      removal: removal.cause === 'outdated' ? undefined : defined({ ...removal, isDone: true, error }),
      isAdmitted: undefined,
      seed: undefined,
      attempt: undefined,
      deployed: undefined,
      images: undefined,
    });
  }
}
