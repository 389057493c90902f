import type { ProjectQuota } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { updateProject } from '../../core/commands/find-project.ts';

export { QUOTA_REASON, admit, admitBatches, reviewAdmission } from '../../placement/quota/admission.ts';
export { admissionNotes } from '../../placement/quota/notes.ts';
export { isProjectNode, quotaOfName } from '../../placement/quota/project-nodes.ts';
export { isFromRegistries, type ImageFacts } from '../../placement/quota/spec-rules.ts';
export { quotaStatusOf, quotaStatuses } from '../../placement/quota/status.ts';
export { floatingTagsOf, pinFloatingTags } from '../../features/images/image-digests.ts';

/**
 * Replaces the quota of a project. An empty one removes it. Nothing that runs is stopped.
 * @throws SwarmError `not_found` to enforce it.
 */
export function setProjectQuota(tx: WriteTx, project: string, quota: ProjectQuota): void {
  updateProject(tx, project, { quota: Object.keys(quota).length === 0 ? undefined : quota });
}
