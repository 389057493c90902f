import { originServiceIdOf, type Task } from '@skep/model';
import { digestSettingsOf, imageOfTask, withTagDigests } from '@skep/orchestrator';
import type { WireTask } from '@skep/wire';

import type { AssignmentView } from './assignment-view.ts';

/** Adds the digest of a task's revision to its image, or requests the digest. */
export function withRevisionDigest(view: AssignmentView, task: Task): WireTask {
  const service = view.tx.get('service', originServiceIdOf(task));
  const { image, digestRequest } = imageOfTask(service, task, digestSettingsOf(view.tx, service));
  const { spec } = task;
  const own = image === spec.container.image ? spec.container : { ...spec.container, image };
  const container = service === undefined ? own : withTagDigests(view.tx, service, own);
  const pinned = container === spec.container ? task : { ...task, spec: { ...spec, container } };
  return digestRequest === undefined ? pinned : { ...pinned, digestRequest };
}
