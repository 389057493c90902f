import { liveSpecs, type Service } from '@skep/model';

import type { ComposeFile, ComposeService } from '../shape/compose-file.ts';
import { STACK_IMAGES } from '../text/builtin-variables.ts';
import { imageOf, isImageName } from './image-name.ts';

/** Maps the image names in a Compose file to built images: `shop-web` to `shop-web@sha256:...`. */
export type BuiltImages = ReadonlyMap<string, string>;

/** Skips entries that are not an image with a digest, because the variable may be set for another purpose. */
export function parseBuiltImages(text: string): BuiltImages {
  const references = text.split(/\s+/).filter((word) => word.includes('@') && isImageName(word));
  return new Map(references.map((reference) => [reference.slice(0, reference.indexOf('@')), reference]));
}

/** Returns the digest references with one of these names that services run or are updated to. A build may keep one. */
export function deployedImagesOf(
  services: readonly Pick<Service, 'spec' | 'lastGood'>[],
  names: readonly string[],
): string[] {
  const images = new Set(services.flatMap(liveSpecs).map(({ task }) => task.container.image));
  return [...images].filter((image) => names.some((name) => image.startsWith(`${name}@`)));
}

/** Sorts the images, so that the same set does not count as a change. */
export const formatBuiltImages = (images: BuiltImages): string => [...images.values()].sort().join(' ');

/** Returns the image name of each service with `build`, by service key. */
export function builtNamesOf({ services }: ComposeFile, stackName: string): ReadonlyMap<string, string> {
  return new Map(
    [...(services ?? [])].flatMap(([key, service]): [string, string][] =>
      service.build === undefined ? [] : [[key, imageOf(key, service, stackName)]],
    ),
  );
}

/**
 * Returns the built images that the stack pins by digest: those whose name a service builds. A service without `build`
 * that has the same image name is pinned too.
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

/** Returns the image that a service runs, pinned by digest if it was built for the stack. */
export function runImageOf(
  key: string,
  service: Pick<ComposeService, 'image' | 'build'>,
  { stackName, builtImages }: { readonly stackName: string; readonly builtImages: BuiltImages },
): string {
  const name = imageOf(key, service, stackName);
  return builtImages.get(name) ?? name;
}
