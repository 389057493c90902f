import {
  DISPOSABLE_LABEL,
  isJobMode,
  isLabelSet,
  isPluginDriver,
  type Mount,
  type ServiceSpec,
} from '@skep/model';

import { invalidField } from '../../core/commands/env.ts';

/**
 * Returns a mount for whose data each task would get a new, empty volume. A plugin cannot rename a volume, so a slot
 * cannot keep an anonymous one.
 */
export function anonymousPluginMountOf({ labels, mode, task }: ServiceSpec): Mount | undefined {
  return isJobMode(mode) || isLabelSet(labels, DISPOSABLE_LABEL)
    ? undefined
    : task.container.mounts?.find(
        ({ type, source = '', readOnly, volume }) =>
          type === 'volume' &&
          source === '' &&
          readOnly !== true &&
          isPluginDriver(volume?.driver?.name) &&
          !isLabelSet(volume?.labels, DISPOSABLE_LABEL),
      );
}

/** @throws SwarmError `invalid_argument` for the result of {@link anonymousPluginMountOf}. */
export function assertPluginVolumesNamed(spec: ServiceSpec): void {
  const mount = anonymousPluginMountOf(spec);
  if (mount !== undefined) {
    throw invalidField(
      `task.container.mounts[${String(spec.task.container.mounts?.indexOf(mount))}].source`,
      `${mount.target} is an anonymous volume of a plugin, so each task would start without its data; name it, ` +
        `such as source=${spec.name}-{{.Task.Slot}}, or set the label ${DISPOSABLE_LABEL} if it is a cache`,
    );
  }
}
