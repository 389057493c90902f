'use client';

import { useProjectSelection } from '../../api/project.ts';
import { draftKeyPrefix } from '../../edit/drafts/draft-keys.ts';
import { useDraft, type Draft, type Redact } from '../../edit/drafts/use-draft.ts';
import { useRows } from '../../live/live.tsx';
import { useMe } from './session.tsx';

/** Returns the current user's draft at `path` for this cluster and project. It has no value until the cluster has loaded. */
export function useUserDraft<T>(path: string, base: T | undefined, redact?: Redact<T>): Draft<T | undefined> {
  const [cluster] = useRows('cluster');
  const prefix = draftKeyPrefix(cluster?.id ?? '', useMe()?.name ?? '', useProjectSelection().selected);
  return useDraft(prefix + path, cluster === undefined ? undefined : base, redact);
}
