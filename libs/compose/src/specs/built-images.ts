import { STACK_IMAGES } from '../builtin-variables.ts';
import type { ComposeFile, ComposeService } from '../shape/compose-file.ts';
import { imageOf, isImageName } from './image-name.ts';
import type { StackContext } from './stack-scope.ts';

/** Built images by the names that a text has for them: `shop-web` leads to `shop-web@sha256:...`. */
export type BuiltImages = ReadonlyMap<string, string>;

/** What is no image with a digest is left out: the variable may be somebody else's. */
export function parseBuiltImages(text: string): BuiltImages {
  const references = text.split(/\s+/).filter((word) => word.includes('@') && isImageName(word));
  return new Map(references.map((reference) => [reference.slice(0, reference.indexOf('@')), reference]));
}

/** In one order always: the same images are no change. */
export const formatBuiltImages = (images: BuiltImages): string => [...images.values()].sort().join(' ');

/** The names of the images that services build, by the keys of these. */
export function builtNamesOf({ services }: ComposeFile, stackName: string): ReadonlyMap<string, string> {
  return new Map(
    [...(services ?? [])].flatMap(([key, service]): [string, string][] =>
      service.build === undefined ? [] : [[key, imageOf(key, service, stackName)]],
    ),
  );
}

/**
 * The images that the stack's services are to run by digest: those that some service of it builds, and that were built.
 * Others may have the same name without `build`, and run the same.
 */
export function builtImagesOf(
  file: ComposeFile,
  stackName: string,
  variable: (name: string) => string | undefined,
): BuiltImages {
  const names = new Set(builtNamesOf(file, stackName).values());
  return names.size === 0
    ? new Map()
    : new Map([...parseBuiltImages(variable(STACK_IMAGES) ?? '')].filter(([name]) => names.has(name)));
}

/** The image that a service runs: by its digest when it was built for the stack. */
export function runImageOf(
  key: string,
  service: Pick<ComposeService, 'image' | 'build'>,
  { stackName, builtImages }: Pick<StackContext, 'stackName' | 'builtImages'>,
): string {
  const name = imageOf(key, service, stackName);
  return builtImages.get(name) ?? name;
}
