import { sleep } from '@skep/io/timers';
import type { Clock } from '@skep/kernel';
import { supports } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';

import type { ReadsState } from '../state-access.ts';
import { readyCopies, type ImageBook } from './image-book.ts';
import { meaningOf } from './image-meaning.ts';
import { fullTag, readImageName, type ImageName } from './image-name.ts';
import { nameImage, withDigest } from './name-image.ts';
import { newerBuild } from './newer-build.ts';

/** After a change of leader the nodes tell what they have within moments; one that is gone is not waited for. */
const SETTLE_MS = 1_000;
const LOOK_MS = 25;

interface Ports extends ReadsState {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly book: ImageBook;
}

/** What names of images mean to the cluster, for specs that are about to be written. Only the leader knows any. */
export class ImageNames {
  readonly #ports: Ports;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Waits for a moment while a node that has yet to tell could change what one of the names means. */
  async settle(images: readonly string[]): Promise<void> {
    const { book, clock } = this.#ports;
    const names = images.map(readImageName).filter(({ digest }) => digest === undefined);
    const mayChange = (tx: ReadTx): boolean =>
      names.some((name) => meaningOf(name, readyCopies(tx, book, name)).is !== 'registry');
    const endMs = clock.monotonicMs() + SETTLE_MS;
    while (
      clock.monotonicMs() < endMs &&
      !book.isComplete(clock.monotonicMs()) &&
      this.#ports.view(mayChange)
    ) {
      await sleep(LOOK_MS);
    }
  }

  /**
   * The image with the digest of what only nodes have under its name, so that all run the same, also after the next build.
   * It stays as it is where registries know it or nobody does, and as long as there are agents that cannot find it by digest.
   * `before`: the image that a service has already.
   * @throws SwarmError `failed_precondition` with the reason `image.ambiguous`.
   */
  pinned(tx: ReadTx, image: string, before?: string): string {
    const name = readImageName(image);
    if (name.digest !== undefined || hasOldAgents(tx)) {
      return image;
    }
    const copies = readyCopies(tx, this.#ports.book, name);
    if (copies.length === 0) {
      return this.#isWithoutName(tx, name, before) ? before : image;
    }
    if (before === image && meaningOf(name, copies).is === 'several') {
      // Its nodes have run one of their own each since before names were looked after.
      return image;
    }
    const manifest = nameImage(name, copies, (id) => nodeTitle(tx, id));
    return manifest === undefined ? image : withDigest(name, manifest);
  }

  /** The local build that has taken over the tag of a pinned image, and the nodes that have it. */
  newerBuildOf(
    tx: ReadTx,
    image: string,
  ): { readonly image: string; readonly nodes: readonly string[] } | undefined {
    const name = readImageName(image);
    if (name.digest === undefined || name.tag === undefined) {
      return undefined;
    }
    const { book } = this.#ports;
    const tag = readImageName(image.slice(0, image.indexOf('@')));
    const copies = newerBuild(tag, book.copiesOf(name), readyCopies(tx, book, tag));
    const [first] = copies;
    return first === undefined
      ? undefined
      : {
          image: withDigest(tag, first.image.manifest),
          nodes: copies.map(({ nodeId }) => nodeTitle(tx, nodeId)).sort(),
        };
  }

  /** The node that built an image is away: the others have it by its digest alone, and no registry has it. */
  #isWithoutName(tx: ReadTx, name: ImageName, before: string | undefined): before is string {
    const had = before === undefined ? undefined : readImageName(before);
    if (had?.digest === undefined || fullTag(had) !== fullTag(name)) {
      return false;
    }
    const copies = readyCopies(tx, this.#ports.book, had);
    return copies.length > 0 && copies.every(({ image }) => image.digests.length === 0);
  }
}

const hasOldAgents = (tx: ReadTx): boolean =>
  tx
    .list('node')
    .some(
      ({ status, description }) =>
        status.state !== 'down' && description !== undefined && !supports({ description }, 'imageSharing'),
    );
