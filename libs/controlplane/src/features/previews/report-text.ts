// Statuses and comments can be public, so they contain neither error messages nor any text of a pull request.
import type { Preview, PreviewState } from '@skep/model';
import { previewLabelOf } from '@skep/orchestrator/features/previews/preview-state';

import type { CommitStatus } from '../forge/index.ts';

export interface Report {
  readonly commit: string;
  /** Absent after a removal, because the commit keeps its result. */
  readonly status: CommitStatus | undefined;
  readonly comment: string | undefined;
}

const TEXTS: Readonly<Record<PreviewState, readonly [CommitStatus['state'] | undefined, string]>> = {
  awaitingApproval: ['pending', 'Waiting for approval, because it comes from a fork or a bot'],
  queued: ['pending', 'Waiting, because the maximum number of previews is reached'],
  seeding: ['pending', 'Deploying'],
  deploying: ['pending', 'Deploying'],
  live: ['success', 'Live'],
  failed: ['failure', 'Failed'],
  removing: [undefined, 'Removed'],
  removed: [undefined, 'Removed'],
};

export const commentMarkerOf = (source: string): string => `skep-preview:${source}`;

export function previewReportOf(preview: Preview, state: PreviewState): Report {
  const { source, head, deployed, removal, report } = preview;
  const [result, text] = TEXTS[state];
  const url = removal === undefined ? deployed?.url : undefined;
  const hint = state === 'failed' ? `; see \`swarm preview ls ${source}\`` : '';
  const comment = [
    `**Preview of \`${source}\`**`,
    '',
    `- Status: ${text}${removal?.cause === 'expired' ? ', because it has expired. The next push deploys it again' : hint}`,
    `- Commit: ${head.commit}`,
    ...(url === undefined
      ? []
      : [`- Address: ${url}${deployed?.commit === head.commit ? '' : ' (earlier commit)'}`]),
    `- Stack: \`${previewLabelOf(preview)}\``,
  ];
  // A new comment notifies all participants, so a preview that has never started gets none.
  const hasComment =
    head.pullRequest !== undefined && (report?.commentId !== undefined || preview.isAdmitted === true);
  return {
    commit: head.commit,
    status: result && {
      state: result,
      context: `skep/${source}/preview`,
      description: text,
      targetUrl: state === 'live' ? url : undefined,
    },
    comment: hasComment ? comment.join('\n') : undefined,
  };
}

/** Returns the status of a deployment of the stack itself. */
export function stackStatusOf(source: string, state: 'live' | 'failed' | 'deploying'): CommitStatus {
  const [result = 'pending', description] = TEXTS[state];
  return { state: result, context: `skep/${source}`, description };
}
