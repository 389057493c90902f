import { SwarmError } from '@skep/kernel';
import { IMAGE_WATCH_LABEL, parseWatchInterval, type ServiceSpec } from '@skep/model';

/** Sets the label of the image watch for `--image-watch`, or removes it for `--no-image-watch` (false). */
export function applyImageWatch(spec: ServiceSpec, interval: string | false | undefined): ServiceSpec {
  if (interval === undefined) {
    return spec;
  }
  const { [IMAGE_WATCH_LABEL]: _previous, ...labels } = spec.labels ?? {};
  if (interval === false) {
    return { ...spec, labels };
  }
  const parsed = parseWatchInterval(interval);
  if (!parsed.ok) {
    throw new SwarmError('invalid_argument', `--image-watch ${parsed.error.message}`);
  }
  return { ...spec, labels: { ...labels, [IMAGE_WATCH_LABEL]: interval } };
}
