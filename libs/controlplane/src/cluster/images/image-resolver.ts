import { sleep } from '@skep/io/timers';
import type { Clock } from '@skep/kernel';
import { imageRepositoryOf, pinnedDigestOf, taggedNameOf, type Service, type ServiceSpec } from '@skep/model';
import { imageDigestOf, nodeTitle } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';

import type { ReadsState } from '../../consensus/state/state-access.ts';
import { readyCopies, type ImageIndex } from './image-index.ts';
import { fullTag, parseImageName, type ImageName } from './image-name.ts';
import { newerBuild } from './newer-build.ts';
import { manifestToPin, withDigest } from './pin-image.ts';
import { imagesByContent, withProjectImages } from './project-images.ts';
import { resolveTag } from './tag-resolution.ts';

/** How long to wait for image reports after a failover. It is short, because a node may be down. */
const SETTLE_MS = 1_000;
const POLL_MS = 25;

interface Ports extends ReadsState {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly index: ImageIndex;
}

/** Resolves image names for specs that are about to be stored. Only the leader has the inventories. */
export class ImageResolver {
  readonly #ports: Ports;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Waits briefly while a pending image report could change how one of the names resolves. */
  async settle(images: readonly string[]): Promise<void> {
    const { index, clock } = this.#ports;
    const names = images.map(parseImageName).filter(({ digest }) => digest === undefined);
    const mayChange = (tx: ReadTx): boolean =>
      names.some((name) => resolveTag(name, readyCopies(tx, index, name)).is !== 'registry');
    const endMs = clock.monotonicMs() + SETTLE_MS;
    while (
      clock.monotonicMs() < endMs &&
      !index.isComplete(clock.monotonicMs()) &&
      this.#ports.view(mayChange)
    ) {
      await sleep(POLL_MS);
    }
  }

  /** See {@link withProjectImages}. */
  qualified(tx: ReadTx, spec: ServiceSpec): ServiceSpec {
    return withProjectImages(tx, this.#ports.index, spec);
  }

  /**
   * Pins an image that exists only on nodes to its digest, so that all tasks run the same image even after a rebuild.
   * The reference is unchanged if a registry has it, or if no node has it. `before` is the service's current image.
   * @throws SwarmError `failed_precondition` with the reason `image.ambiguous`.
   */
  pinned(tx: ReadTx, image: string, before?: string): string {
    const name = parseImageName(image);
    if (name.digest !== undefined) {
      return image;
    }
    const copies = readyCopies(tx, this.#ports.index, name);
    if (copies.length === 0) {
      return this.#isOnlyUntagged(tx, name, before) ? before : image;
    }
    if (before === image && resolveTag(name, copies).is === 'several') {
      // The service is not pinned, and its nodes already run different images.
      return image;
    }
    const manifest = manifestToPin(name, copies, (id) => nodeTitle(tx, id));
    return manifest === undefined ? image : withDigest(name, manifest);
  }

  /** Whether a tag is known to come from a registry, or exists only on nodes. `unknown` if no ready node has it. */
  sourceOf(tx: ReadTx, image: string): 'registry' | 'nodes' | 'unknown' {
    const name = parseImageName(image);
    const { is } = resolveTag(name, readyCopies(tx, this.#ports.index, name));
    if (is === 'nothing') {
      return 'unknown';
    }
    return is === 'registry' ? 'registry' : 'nodes';
  }

  /** Returns the references under which nodes have pulled the image that a name, a digest or an ID selects. */
  registrySourcesOf(tx: ReadTx, image: string): string[] {
    const { index } = this.#ports;
    const copies = [
      ...imagesByContent({ tx, index }, image),
      ...index.copiesOf(parseImageName(image)).map((copy) => copy.image),
    ];
    return [...new Set(copies.flatMap(({ digests }) => digests))];
  }

  /** Whether nodes have an image that none of them has pulled from a registry. A digest takes precedence over the tag. */
  isLocalOnly(tx: ReadTx, image: string): boolean {
    const name = parseImageName(image);
    if (name.digest === undefined) {
      return this.sourceOf(tx, image) === 'nodes';
    }
    const copies = readyCopies(tx, this.#ports.index, name);
    return copies.length > 0 && copies.every((copy) => copy.image.digests.length === 0);
  }

  /**
   * Returns the tag and the pinned reference of a local build whose tag may also exist in a registry: its name has the
   * registry's host, or the service runs an image from there. Other names, such as `app:1`, never leave the cluster.
   */
  contestedBuild(
    tx: ReadTx,
    image: string,
    service: Service | undefined,
  ): { readonly tag: string; readonly image: string } | undefined {
    const tag = taggedNameOf(image) ?? '';
    const name = parseImageName(tag);
    const resolution = resolveTag(name, readyCopies(tx, this.#ports.index, name));
    if (resolution.is !== 'image' || (pinnedDigestOf(image) ?? resolution.manifest) !== resolution.manifest) {
      return undefined;
    }
    const hasRegistry =
      tag.startsWith(`${imageRepositoryOf(tag).registry}/`) ||
      (service !== undefined && this.runsFromRegistry(service, tag));
    return hasRegistry ? { tag, image: withDigest(name, resolution.manifest) } : undefined;
  }

  /** Whether a service runs an image that was pulled from the repository of `tag`. */
  runsFromRegistry(service: Service, tag: string): boolean {
    const digest = imageDigestOf(service) ?? '';
    const name = `${parseImageName(tag).repository}@${digest}`;
    return this.#ports.index.copiesBy(digest).some(({ image }) => image.digests.includes(name));
  }

  /** The local build that has taken over the tag of a pinned image, and the nodes that have it. */
  newerBuildOf(
    tx: ReadTx,
    image: string,
  ): { readonly image: string; readonly nodes: readonly string[] } | undefined {
    const name = parseImageName(image);
    if (name.digest === undefined || name.tag === undefined) {
      return undefined;
    }
    const { index } = this.#ports;
    const tag = parseImageName(image.slice(0, image.indexOf('@')));
    const copies = newerBuild(tag, index.copiesOf(name), readyCopies(tx, index, tag));
    const [first] = copies;
    return first === undefined
      ? undefined
      : {
          image: withDigest(tag, first.image.manifest),
          nodes: copies.map(({ nodeId }) => nodeTitle(tx, nodeId)).sort(),
        };
  }

  /**
   * Whether the pinned image exists only untagged on nodes, because the node that built it is down and no registry has
   * it.
   */
  #isOnlyUntagged(tx: ReadTx, name: ImageName, before: string | undefined): before is string {
    const previous = before === undefined ? undefined : parseImageName(before);
    if (previous?.digest === undefined || fullTag(previous) !== fullTag(name)) {
      return false;
    }
    const copies = readyCopies(tx, this.#ports.index, previous);
    return copies.length > 0 && copies.every(({ image }) => image.digests.length === 0);
  }
}
