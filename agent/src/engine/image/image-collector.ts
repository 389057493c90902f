import { statfs } from 'node:fs/promises';

import type { ClusterImages } from '../api/shared-images.ts';
import type { EngineContext } from '../context/engine-context.ts';
import { imageIdsOf } from '../state/container-record.ts';
import { nextToCollect, usedPercent, type CollectableImage, type Watermarks } from './gc-policy.ts';

interface CollectorPorts {
  /** Returns the disk usage in percent. By default, the collector measures the data root. */
  readonly measure?: (() => Promise<number>) | undefined;
  readonly spare: ClusterImages['spare'];
  readonly pruneBuildCache: () => Promise<unknown>;
}

export const WATERMARKS_DEFAULT: Watermarks = { highPercent: 90, lowPercent: 80, minAgeMs: 10 * 60_000 };

/**
 * Image garbage collector. Removes unused images when disk usage exceeds the high watermark, until it reaches the low
 * one.
 */
export class ImageCollector {
  readonly #context: EngineContext;
  readonly #watermarks: Watermarks;
  readonly #measure: () => Promise<number>;
  readonly #ports: CollectorPorts;
  /** When each image was last seen in use by a container, by image ID. */
  readonly #usedAtMs = new Map<string, number>();
  #running: Promise<readonly string[]> | undefined;

  constructor(context: EngineContext, watermarks: Watermarks, ports: CollectorPorts) {
    this.#ports = ports;
    this.#context = context;
    this.#watermarks = watermarks;
    this.#measure = ports.measure ?? (async () => usedPercent(await statfs(context.paths.dataRoot)));
  }

  /** Collects if disk usage is above the high watermark. Returns the IDs of the removed images. */
  async run(): Promise<readonly string[]> {
    this.#recordUse();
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
    const spare = await this.#findSpareImages();
    while ((await this.#measure()) > lowPercent) {
      // No await between choosing and unlisting the image, so that container creation cannot race with the removal.
      const chosen = nextToCollect(this.#candidates(spare), { nowMs: Date.now(), minAgeMs });
      if (chosen === undefined) {
        log.warn({ lowPercent }, 'disk usage is above the low threshold, but no image can be removed');
        break;
      }
      await images.remove(chosen.id);
      // The cache would keep the layers of a built image.
      await this.#ports.pruneBuildCache();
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

  /** Returns the images that the cluster does not need on this node, or undefined if unknown. */
  async #findSpareImages(): Promise<ReadonlySet<string> | undefined> {
    const unused = this.#candidates(undefined).filter(({ isInUse }) => !isInUse);
    return unused.length === 0 ? undefined : this.#ports.spare(unused.map(({ id }) => id));
  }

  #candidates(spare: ReadonlySet<string> | undefined): CollectableImage[] {
    const used = new Set(this.#context.containers.list().flatMap(({ record }) => imageIdsOf(record)));
    return this.#context.images.list().map((image) => ({
      id: image.id,
      isInUse: used.has(image.id) || this.#context.images.isPinned(image),
      isDangling: this.#context.images.referencesOf(image.id).every((name) => name.includes('@')),
      isFetchable: this.#context.images.registryNamesOf(image.id).length > 0,
      isSpare: spare?.has(image.id),
      lastUsedAtMs: Math.max(image.taggedAtMs, this.#usedAtMs.get(image.id) ?? 0),
    }));
  }

  /** Updates the last-use time of the containers' images, and drops the entries of removed images. */
  #recordUse(): void {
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
