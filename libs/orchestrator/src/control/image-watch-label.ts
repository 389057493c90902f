import { IMAGE_WATCH_LABEL, parseWatchInterval, taggedNameOf, type ServiceSpec } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { assertManagersSupport } from '../nodes/manager-level.ts';
import { invalidField } from './env.ts';

/**
 * Validates the label of the image watch. An unchanged label passes, because older versions accepted any value.
 * @throws SwarmError `invalid_argument`, or `failed_precondition` while a manager is too old.
 */
export function assertImageWatch(tx: ReadTx, spec: ServiceSpec, before: ServiceSpec | undefined): void {
  const { image, labels } = spec.task.container;
  const misplaced = labels?.[IMAGE_WATCH_LABEL];
  if (misplaced !== undefined && misplaced !== before?.task.container.labels?.[IMAGE_WATCH_LABEL]) {
    throw invalidField(
      'task.container.labels',
      `label ${IMAGE_WATCH_LABEL} has no effect on a container; set it on the service, with --label or under deploy.labels`,
    );
  }
  const text = spec.labels?.[IMAGE_WATCH_LABEL];
  if (text === before?.labels?.[IMAGE_WATCH_LABEL]) {
    return;
  }
  const interval = parseWatchInterval(text);
  if (!interval.ok) {
    throw invalidField('labels', `label ${IMAGE_WATCH_LABEL}: ${interval.error.message}`);
  }
  if (interval.value === undefined) {
    return;
  }
  if (taggedNameOf(image) === undefined) {
    throw invalidField('task.container.image', noTagMessage(image));
  }
  assertManagersSupport(tx, 'redeploys', 'image watches');
}

export function noTagMessage(image: string): string {
  return `the image ${image} has a digest but no tag to watch; add a tag, or remove the label ${IMAGE_WATCH_LABEL}`;
}
