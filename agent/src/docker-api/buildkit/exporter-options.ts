import type { Exporter } from '@skep/buildkit';
import { SwarmError, defined, unwrap } from '@skep/kernel';
import { parseBooleanOption } from '@skep/model';
import {
  formatReference,
  parsePlatform,
  parseReference,
  platformDistance,
  type Platform,
  type PushFormat,
} from '@skep/oci';

type Attributes = Exporter['attrs'];

/** The exporter types with which buildx's docker driver keeps the result in the engine. */
export const IMAGE_TYPES: readonly string[] = ['moby', 'image', 'docker'];

const ANNOTATION_PATTERN = /^annotation(?:-([a-z-]+))?(?:\[([^\]]+)\])?\.(.+)$/;
const ANNOTATIONS_BYTES_MAX = 64 * 1024;
const COMPRESSIONS = new Map<string, PushFormat['compression']>([
  ['uncompressed', 'none'],
  ['gzip', 'gzip'],
  ['zstd', 'zstd'],
]);
const LEVELS_MAX = { none: 22, gzip: 9, zstd: 22 };

interface ExporterRules {
  readonly accepted: readonly string[];
  /** Boolean options with one supported value, and the remedy for the other value. */
  readonly fixed: ReadonlyMap<string, readonly [boolean, string]>;
}

const IMAGE_RULES: ExporterRules = {
  accepted: [
    ...['name', 'compression', 'compression-level', 'force-compression', 'oci-mediatypes'],
    // The builder applies these.
    ...['source-date-epoch', 'rewrite-timestamp'],
    // The client applies these.
    ...['push', 'load', 'context'],
    // These have no effect with Docker's image store either, and buildx sets some of them itself.
    ...[
      'unpack',
      'oci-artifact',
      'attestation-inline',
      'buildinfo',
      'buildinfo-attrs',
      'prefer-image-digest',
    ],
  ],
  fixed: new Map([
    ['push-by-digest', [false, 'push with a tag']],
    ['name-canonical', [false, 'an image gets its digest name when it is pushed']],
    ['registry.insecure', [false, 'start swarmd with --insecure-registry']],
    ['prefer-nondist-layers', [false, 'all layers are pushed']],
    ['store', [true, 'remove the image after the build']],
  ]),
};

const FILE_RULES: ExporterRules = {
  accepted: ['source-date-epoch', 'rewrite-timestamp', 'attestation-prefix'],
  fixed: new Map([['platform-split', [false, 'put the platform in dest']]]),
};

/** Validates an exporter before the build starts. @throws SwarmError that names the unsupported type or option. */
export function checkExporter({ type, attrs }: Exporter): void {
  const isImage = IMAGE_TYPES.includes(type);
  if (!isImage && type !== 'tar' && type !== 'local') {
    throw new SwarmError(
      'unimplemented',
      `--output type=${type} is not supported: use type=tar or type=local, or docker save for an archive of the image`,
    );
  }
  const { accepted, fixed } = isImage ? IMAGE_RULES : FILE_RULES;
  // buildx copies --annotation to every exporter.
  for (const key of Object.keys(attrs).filter(
    (each) => !accepted.includes(each) && !ANNOTATION_PATTERN.test(each),
  )) {
    const [supported, remedy = 'remove the option'] = fixed.get(key) ?? [];
    if (supported === undefined || readBoolean(attrs, key) !== supported) {
      throw invalidOptionError(attrs, key, `is not supported: ${remedy}`);
    }
  }
  if (isImage) {
    imageNamesOf(attrs);
    pushFormatOf(attrs);
  }
}

/** The full references in the `name` option. */
export function imageNamesOf(attrs: Attributes): readonly string[] {
  return (attrs['name'] ?? '')
    .split(',')
    .filter((name) => name !== '')
    .map((name) => formatReference(unwrap(parseReference(name))));
}

/** How the image is pushed; undefined for the defaults. `platform` is the image's, once it is built. */
export function pushFormatOf(attrs: Attributes, platform?: Platform): PushFormat | undefined {
  const compression = COMPRESSIONS.get(attrs['compression'] ?? '');
  if (compression === undefined && 'compression' in attrs) {
    throw invalidOptionError(attrs, 'compression', 'is not supported: use gzip, zstd or uncompressed');
  }
  const annotations = readAnnotations(attrs, platform);
  const isOci = readBoolean(attrs, 'oci-mediatypes');
  if (isOci === false && (compression === 'zstd' || annotations !== undefined)) {
    throw invalidOptionError(
      attrs,
      'oci-mediatypes',
      'cannot be combined with zstd or annotations: remove the option',
    );
  }
  const format = defined<PushFormat>({
    compression,
    level: readLevel(attrs, LEVELS_MAX[compression ?? 'gzip']),
    isForced: readBoolean(attrs, 'force-compression'),
    mediaTypes: isOci === undefined ? undefined : isOci ? 'oci' : 'docker',
    annotations,
  });
  return Object.keys(format).length === 0 ? undefined : format;
}

function readLevel(attrs: Attributes, max: number): number | undefined {
  const text = attrs['compression-level'];
  if (text !== undefined && (!/^\d+$/.test(text) || Number(text) > max)) {
    throw invalidOptionError(attrs, 'compression-level', `is invalid: use a number from 0 to ${String(max)}`);
  }
  return text === undefined ? undefined : Number(text);
}

function readAnnotations(
  attrs: Attributes,
  platform: Platform | undefined,
): Record<string, string> | undefined {
  // An annotation for one platform comes last, so it overrides the general one.
  const keys = Object.keys(attrs).sort((a, b) => Number(a.includes('[')) - Number(b.includes('[')));
  const entries = keys.flatMap((key): [string, string][] => {
    const [, level = 'manifest', platformText, name] = ANNOTATION_PATTERN.exec(key) ?? [];
    if (level !== 'manifest') {
      throw invalidOptionError(
        attrs,
        key,
        'is not supported: a single-platform image has no index, so annotate the manifest',
      );
    }
    const annotatedPlatform = platformText === undefined ? undefined : unwrap(parsePlatform(platformText));
    if (
      annotatedPlatform !== undefined &&
      platform !== undefined &&
      platformDistance(annotatedPlatform, platform) === undefined
    ) {
      throw invalidOptionError(attrs, key, 'is invalid: the image has another platform');
    }
    return name === undefined ? [] : [[name, attrs[key] ?? '']];
  });
  if (Buffer.byteLength(entries.join('')) > ANNOTATIONS_BYTES_MAX) {
    throw new SwarmError('too_large', '--annotation: the annotations of an image are limited to 64 KiB');
  }
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** An option without a value is true, as in BuildKit. */
function readBoolean(attrs: Attributes, key: string): boolean | undefined {
  const text = attrs[key];
  const value = text === '' || parseBooleanOption(text);
  if (text !== undefined && value === undefined) {
    throw invalidOptionError(attrs, key, 'is invalid: use true or false');
  }
  return value;
}

function invalidOptionError(attrs: Attributes, key: string, reason: string): SwarmError {
  return new SwarmError(
    'invalid_argument',
    `--output ${`${key}=${attrs[key] ?? ''}`.slice(0, 200)} ${reason}`,
  );
}
