import {
  DEFAULT_PROJECT,
  hasRegistryHost,
  imageIdPrefixOf,
  imagesOf,
  isForeignImage,
  localImageNameOf,
  mapImages,
  qualifiedImage,
  retainedSpecs,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import { invalidField } from '@skep/orchestrator/core/commands/env';
import { hasProjects, imageScopeOf, projectOf, type ReadTx } from '@skep/store';
import type { NodeImage } from '@skep/wire';

import type { ImageIndex } from './image-index.ts';
import { fullTag, parseImageName } from './image-name.ts';

/** A shorter prefix of an image ID can be guessed. */
const ID_DIGITS_MIN = 12;
const FIELD = 'task.container.image';

interface Lookup {
  readonly tx: ReadTx;
  readonly index: Pick<ImageIndex, 'copiesOf' | 'imagesOf'>;
  readonly project: string;
  /** The images of the service's current and earlier specs. */
  readonly retained: readonly string[];
}

const retainedImages = (service: Service | undefined): string[] =>
  (service === undefined ? [] : retainedSpecs(service)).flatMap(({ task }) => imagesOf(task.container));

/** Returns the qualified name if the project has built or uploaded the image. A tag with a host means its registry. */
function ownImage({ index, project, retained }: Lookup, image: string): string | undefined {
  const plain = parseImageName(image);
  const own = parseImageName(qualifiedImage(project, image));
  if (own.repository === plain.repository || (retained.includes(image) && index.copiesOf(plain).length > 0)) {
    return undefined;
  }
  const copies = index.copiesOf(own);
  const isOwn =
    own.digest === undefined
      ? !hasRegistryHost(image) &&
        // The node that has the tag may be down.
        (copies.length > 0 || retained.some((each) => fullTag(parseImageName(each)) === fullTag(own)))
      : copies.every((copy) => copy.image.digests.length === 0) &&
        copies.some((copy) => copy.image.names.some((name) => name.startsWith(`${own.repository}:`)));
  return isOwn ? own.text : undefined;
}

/** Returns the images that a node would find for a digest or ID, whatever their names are. */
export function imagesByContent({ tx, index }: Pick<Lookup, 'tx' | 'index'>, image: string): NodeImage[] {
  const id = imageIdPrefixOf(image);
  if (id !== undefined) {
    return tx
      .list('node')
      .flatMap((node) => index.imagesOf(node.id))
      .filter((each) => each.id.startsWith(`sha256:${id}`));
  }
  const name = parseImageName(image);
  return name.digest === undefined ? [] : index.copiesOf(name).map((copy) => copy.image);
}

/** An image belongs to the projects of its tags. After a newer build has taken those, its earlier names and its services decide. */
function assertNotForeign(lookup: Lookup, image: string): void {
  const { tx, project } = lookup;
  const found = imagesByContent(lookup, image);
  if (found.length === 0 || found.some(({ digests }) => digests.length > 0)) {
    return;
  }
  const manifests = new Set(found.map(({ manifest }) => manifest));
  const tags = found.flatMap(({ names, formerRepositories = [] }) => [...names, ...formerRepositories]);
  const pinned = (): string[] =>
    tx
      .list('service')
      .flatMap(retainedImages)
      .filter((each) => manifests.has(each.split('@')[1] ?? ''));
  const scope = imageScopeOf(tx, project);
  const isForeign = (name: string): boolean =>
    isForeignImage(scope, name) && projectOf(tx, localImageNameOf(name)) !== DEFAULT_PROJECT;
  const names = tags.every(isForeign) ? [...tags, ...pinned()] : [];
  if (names.length > 0 && names.every(isForeign)) {
    throw invalidField(
      FIELD,
      `image ${image} belongs to another project; build or upload it in project ${project}, or use a registry`,
    );
  }
}

function resolveImage(lookup: Lookup, image: string): string {
  const own = ownImage(lookup, image);
  if (own !== undefined || lookup.retained.includes(image)) {
    return own ?? image;
  }
  const id = imageIdPrefixOf(image);
  if (id !== undefined && id.length < ID_DIGITS_MIN) {
    if (id !== image) {
      throw invalidField(
        FIELD,
        `the image ID ${image} is too short; specify at least ${String(ID_DIGITS_MIN)} digits`,
      );
    }
    // Without a tag, a node that has no image of this name would take any image whose ID starts with it.
    return `${image}:latest`;
  }
  // Another project could pull an image with this ID later.
  if (id !== undefined && imagesByContent(lookup, image).length === 0) {
    throw invalidField(
      FIELD,
      `no node has the image ID ${image}; specify an image from a registry by its name`,
    );
  }
  assertNotForeign(lookup, image);
  return image;
}

/**
 * Replaces the short image names of a spec with those of the images that its project has built or uploaded.
 * @throws SwarmError `invalid_argument` for the digest or ID of another project's image.
 */
export function withProjectImages(tx: ReadTx, index: Lookup['index'], spec: ServiceSpec): ServiceSpec {
  if (!hasProjects(tx)) {
    return spec;
  }
  const project = projectOf(tx, spec.name);
  const lookup = { tx, index, project, retained: retainedImages(tx.byName('service', spec.name)) };
  const container = mapImages(spec.task.container, (image) => resolveImage(lookup, image));
  return { ...spec, task: { ...spec.task, container } };
}
