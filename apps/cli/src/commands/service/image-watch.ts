import { SwarmError } from '@skep/kernel';
import { IMAGE_WATCH_LABEL, parseWatchInterval, type ServiceSpec } from '@skep/model';

import { changeLabels } from './change-labels.ts';

/** Sets the label of the image watch for `--image-watch`, or removes it for `--no-image-watch` (false). */
export function applyImageWatch(spec: ServiceSpec, interval: string | false | undefined): ServiceSpec {
  const parsed = typeof interval === 'string' ? parseWatchInterval(interval) : undefined;
  if (parsed?.ok === false) {
    throw new SwarmError('invalid_argument', `--image-watch ${parsed.error.message}`);
  }
  return changeLabels(spec, { [IMAGE_WATCH_LABEL]: interval });
}
