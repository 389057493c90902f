import { statfs } from 'node:fs/promises';

import type { EngineContext } from '../state/engine-context.ts';
import { nextToCollect, usedPercent, type CollectableImage, type Watermarks } from './next-to-collect.ts';
import { imageIdsOf } from '../state/container-record.ts';

/** Those of these images that the cluster can do without here; undefined when nobody answers. */
type SpareImages = (imageIds: readonly string[]) => Promise<ReadonlySet<string> | undefined>;

export const WATERMARKS_DEFAULT: Watermarks = { highPercent: 90, lowPercent: 80, minAgeMs: 10 * 60_000 };

/** Removes images nobody needs when the disk fills, until there is room again. */
export class ImageCollector {
  readonly #context: EngineContext;
  readonly #watermarks: Watermarks;
  readonly #measure: () => Promise<number>;
  readonly #spare: SpareImages;
  readonly #pruneBuildCache: () => Promise<unknown>;
  /** Image id -> when a container was last seen with it. */
  readonly #usedAtMs = new Map<string, number>();
  #running: Promise<readonly string[]> | undefined;

  /** `measure` answers how full the disk is, in percent; the data root's own when absent. */
  constructor(
    context: EngineContext,
    watermarks: Watermarks,
    {
      measure,
      spare,
      pruneBuildCache,
    }: {
      readonly measure?: (() => Promise<number>) | undefined;
      readonly spare: SpareImages;
      readonly pruneBuildCache: () => Promise<unknown>;
    },
  ) {
    this.#spare = spare;
    this.#pruneBuildCache = pruneBuildCache;
    this.#context = context;
    this.#watermarks = watermarks;
    this.#measure = measure ?? (async () => usedPercent(await statfs(context.paths.dataRoot)));
  }

  /** Collects when the disk is fuller than the high watermark. Answers the ids of the images that went. */
  async run(): Promise<readonly string[]> {
    this.#noteUse();
    this.#running ??= this.#collect().finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  async #collect(): Promise<readonly string[]> {
    const { highPercent, lowPercent, minAgeMs } = this.#watermarks;
    const { images, events, log } = this.#context;
    const removed: string[] = [];
    if (highPercent === 0 || (await this.#measure()) < highPercent) {
      return removed;
    }
    const spare = await this.#askCluster();
    while ((await this.#measure()) > lowPercent) {
      // Chosen and taken off the list in one step: a container that is created meanwhile finds it, or finds it gone.
      const chosen = nextToCollect(this.#candidates(spare), { nowMs: Date.now(), minAgeMs });
      if (chosen === undefined) {
        log.warn({ lowPercent }, 'disk usage is above the low threshold, but no image can be removed');
        break;
      }
      await images.remove(chosen.id);
      // The cache would keep the layers of a built image.
      await this.#pruneBuildCache();
      removed.push(chosen.id);
      events.publish({
        kind: 'image',
        action: 'delete',
        actorId: chosen.id,
        attributes: { name: chosen.id },
      });
      log.info({ imageId: chosen.id }, 'removed an unused image');
    }
    return removed;
  }

  /** Of the images that no registry has, those that the cluster can do without here; undefined when nobody knows. */
  async #askCluster(): Promise<ReadonlySet<string> | undefined> {
    const alone = this.#candidates(undefined).filter(
      ({ id, isInUse }) => !isInUse && !this.#context.images.canPullAgain(id),
    );
    return alone.length === 0 ? undefined : this.#spare(alone.map(({ id }) => id));
  }

  #candidates(spare: ReadonlySet<string> | undefined): CollectableImage[] {
    const used = new Set(this.#context.containers.list().flatMap(({ record }) => imageIdsOf(record)));
    return this.#context.images.list().map((image) => ({
      id: image.id,
      isInUse: used.has(image.id) || this.#context.images.isPinned(image),
      isDangling: this.#context.images.referencesOf(image.id).every((name) => name.includes('@')),
      // Only the cluster knows whether a service is pinned to the local manifest of a pushed image.
      isFetchable:
        spare === undefined
          ? this.#context.images.registryNamesOf(image.id).length > 0
          : this.#context.images.canPullAgain(image.id),
      isSpare: spare?.has(image.id),
      lastUsedAtMs: Math.max(image.taggedAtMs, this.#usedAtMs.get(image.id) ?? 0),
    }));
  }

  /** Containers that are there keep their image fresh, also for a while after they are gone. */
  #noteUse(): void {
    const nowMs = Date.now();
    for (const { record } of this.#context.containers.list()) {
      imageIdsOf(record).forEach((id) => this.#usedAtMs.set(id, nowMs));
    }
    for (const imageId of this.#usedAtMs.keys()) {
      if (this.#context.images.find(imageId) === undefined) {
        this.#usedAtMs.delete(imageId);
      }
    }
  }
}
