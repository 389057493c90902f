import type { Template } from './template.ts';

const IMAGE_LINE = /^ +image: +["']?([^\s"'#]+)/gm;
const VARIABLE = /\$\{(\w+)[^{}]*\}|\$(\w+)/g;

/**
 * Returns the images of a template in the order of its Compose file, with the default values of its parameters. It reads
 * `image:` lines, so that the console needs no YAML parser for it.
 */
export function templateImages({ source, questions }: Template): string[] {
  const withDefault = (written: string, braced?: string, bare?: string): string =>
    questions.find(({ name }) => name === (braced ?? bare))?.fallback ?? written;
  const images = [...source.matchAll(IMAGE_LINE)].map(([, image = '']) =>
    image.replace(VARIABLE, withDefault),
  );
  return [...new Set(images)];
}

/**
 * Returns the version of the application: the stated one, or the number in the tag of the first image (`8.10` for
 * `redis:8.10-alpine`). Returns undefined for a tag such as `latest`.
 */
export function templateVersion(template: Template): string | undefined {
  const [image = ''] = templateImages(template);
  return template.version ?? /^[^@]*:v?(\d+(?:\.\d+)*)(?:[-_][\w.-]*)?(?:@|$)/.exec(image)?.[1];
}
