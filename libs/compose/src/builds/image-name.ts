import type { ComposeService } from '../shape/compose-file.ts';

const PART = '[a-z0-9]+(?:(?:\\.|_|__|-+)[a-z0-9]+)*';
const HOST = '(?:[a-zA-Z0-9][a-zA-Z0-9.-]*|\\[[0-9a-fA-F:]+\\])(?::\\d+)?';
const NAME = new RegExp(
  `^(?:${HOST}/)?${PART}(?:/${PART})*(?::\\w[\\w.-]{0,127})?(?:@[a-z0-9.+-]+:[0-9a-f]{32,})?$`,
);
const LENGTH_MAX = 1024;

/** Whether `text` is a valid image reference: `nginx`, `registry:5000/team/web:1.2`, `web@sha256:...`. */
export const isImageName = (text: string): boolean => text.length <= LENGTH_MAX && NAME.test(text);

/**
 * Returns the image name of a service. With only `build`, it is the name that `docker compose -p <stack> build` uses.
 */
export function imageOf(
  key: string,
  { image, build }: Pick<ComposeService, 'image' | 'build'>,
  stackName: string,
): string {
  return image ?? (build === undefined ? '' : `${stackName}-${key}`.toLowerCase());
}
