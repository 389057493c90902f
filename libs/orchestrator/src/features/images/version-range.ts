import compare from 'semver/functions/compare.js';
import satisfies from 'semver/functions/satisfies.js';
import validRange from 'semver/ranges/valid.js';

import { IMAGE_RANGE_LABEL, STACK_IMAGE_LABEL, taggedNameOf, type ServiceSpec } from '@skep/model';

/** A tag such as `v1.4.2-alpine`. */
interface VersionTag {
  /** Always three numbers without leading zeros, such as `1.4.0`. */
  readonly semver: string;
  /** The tag without its numbers, such as `v#.#.#-alpine`. Only tags of one format are versions of the same image. */
  readonly format: string;
}

const VERSION_TAG = /^([A-Za-z]*-?)(\d{1,15}(?:\.\d{1,15}){0,2})([-_].*)?$/;

function parseVersionTag(tag: string): VersionTag | undefined {
  const [, prefix = '', version, suffix = ''] = VERSION_TAG.exec(tag) ?? [];
  return version === undefined
    ? undefined
    : {
        semver: `${version}.0.0`.split('.', 3).map(Number).join('.'),
        format: `${prefix}${version.replace(/\d+/g, '#')}${suffix}`,
      };
}

const tagOf = (image: string): string => /[^:]*$/.exec(taggedNameOf(image) ?? '')?.[0] ?? '';

/** Returns why an image cannot follow a range, with the remedy. */
export function versionRangeProblem(image: string, range: string): string | undefined {
  if (validRange(range) === null) {
    return `label ${IMAGE_RANGE_LABEL}: ${JSON.stringify(range)} is not a version range; use a form such as ^1.4, ~1.4.2, 1.x or ">=1.4 <3"`;
  }
  return parseVersionTag(tagOf(image)) === undefined
    ? `the tag of ${image} is not a version such as 1.4.2 or v1.4-alpine; use such a tag, or remove the label ${IMAGE_RANGE_LABEL}`
    : undefined;
}

/**
 * Returns `name:tag` for the highest version in the range that has the format of the image's tag. It is never lower
 * than the image's own version. Returns undefined if the range contains neither that version nor a higher one.
 */
export function highestVersion(image: string, range: string, tags: readonly string[]): string | undefined {
  const own = tagOf(image);
  const current = parseVersionTag(own);
  let best: { readonly tag: string; readonly version: VersionTag } | undefined;
  for (const tag of [own, ...tags]) {
    const version = parseVersionTag(tag);
    const isCandidate =
      version !== undefined &&
      version.format === current?.format &&
      (best === undefined
        ? compare(version.semver, current.semver) >= 0
        : compare(version.semver, best.version.semver) > 0);
    if (isCandidate && satisfies(version.semver, range)) {
      best = { tag, version };
    }
  }
  return best && taggedNameOf(image, best.tag);
}

/**
 * Returns the image to which the watch has moved a service, if a deploy of `file` must keep it. The tag in the file is
 * only where the range started, so a change of another field must not downgrade the service.
 */
export function followedVersion(current: ServiceSpec, file: ServiceSpec): string | undefined {
  const range = file.labels?.[IMAGE_RANGE_LABEL];
  const { image } = current.task.container;
  const declared = file.task.container.image;
  if (range === undefined || current.labels?.[STACK_IMAGE_LABEL] !== file.labels?.[STACK_IMAGE_LABEL]) {
    return undefined;
  }
  const isFollowed =
    tagOf(image) !== tagOf(declared) &&
    highestVersion(declared, range, [tagOf(image)]) === taggedNameOf(image);
  return isFollowed ? image : undefined;
}
