import { originServiceIdOf, sessionSupports, type Task } from '@skep/model';
import { digestSettingsOf, imageOfTask } from '@skep/orchestrator';
import type { WireTask } from '@skep/wire';

import type { AssignmentView } from './assignment-view.ts';

/** Adds the digest of a task's revision to its image, which agents of every version understand, or requests the digest. */
export function withRevisionDigest(view: AssignmentView, task: Task, sessionLevel: number): WireTask {
  const service = view.tx.get('service', originServiceIdOf(task));
  const { image, digestRequest } = imageOfTask(service, task, digestSettingsOf(view.tx, service));
  if (digestRequest !== undefined && sessionSupports(sessionLevel, 'digestReports')) {
    return { ...task, digestRequest };
  }
  const { spec } = task;
  return image === spec.container.image
    ? task
    : { ...task, spec: { ...spec, container: { ...spec.container, image } } };
}
