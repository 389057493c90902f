import { statfs } from 'node:fs/promises';

import { Mutex } from '@skep/io/concurrency';
import { parseReferenceParts, type ImageStore } from '@skep/oci';

import type { BuildApi, BuildCacheRecord } from '../api/build-api.ts';
import type { ImageNeeds } from '../api/shared-images.ts';
import type { EngineContext } from '../context/engine-context.ts';
import { imageIdsOf } from '../state/container-record.ts';
import {
  hasExpired,
  isKeptByUser,
  isObsolete,
  nextToCollect,
  standaloneNeeds,
  usedInodesPercent,
  usedPercent,
  type GcSettings,
  type UnusedImage,
} from './gc-policy.ts';
import type { ImageExchange } from './image-exchange.ts';
import { isOnlyOnNodes } from './shared-image.ts';

const CHECK_INTERVAL_MS = 10_000;
/** The delay after a pass that could not free enough. It limits the requests to the leader. */
const RETRY_MS = 60_000;
const EXPIRY_INTERVAL_MS = 3_600_000;
/** A deployment can make an image needed, so a long pass repeats its request to the leader. */
const NEEDS_TTL_MS = 2_000;

interface CollectorPorts {
  /** Returns the disk usage in percent. By default, the collector measures the file system of the image store. */
  readonly measure?: (() => Promise<number>) | undefined;
  readonly exchange: Pick<ImageExchange, 'isStandalone' | 'needs'>;
  readonly builds: Pick<BuildApi, 'cache' | 'pruneCache'>;
  /** Called when usage stays at or above the high threshold after a pass, and with undefined when that has ended. */
  readonly onFailure?: ((params: { readonly threshold: string } | undefined) => void) | undefined;
}

type Cause = 'age' | 'disk usage';

/** Garbage collector for images and the build cache. See docs/images.md for the rules. */
export class ImageCollector {
  readonly #context: EngineContext;
  readonly #settings: GcSettings;
  readonly #ports: CollectorPorts;
  readonly #passes = new Mutex();
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;
  #hasFailed = false;
  /** Monotonic times. */
  #retryAtMs = 0;
  #expiredAtMs = performance.now();
  #needs: { readonly value: ImageNeeds | undefined; readonly untilMs: number } | undefined;

  constructor(context: EngineContext, settings: GcSettings, ports: CollectorPorts) {
    this.#context = context;
    this.#ports = ports;
    // A shorter maximum age also shortens the minimum.
    this.#settings = { ...settings, minAgeMs: Math.min(settings.minAgeMs, settings.maxAgeMs || Infinity) };
  }

  start(): void {
    const { maxAgeMs } = this.#settings;
    const tick = async (): Promise<void> => {
      const nowMs = performance.now();
      const isExpiryDue = nowMs - this.#expiredAtMs >= Math.min(EXPIRY_INTERVAL_MS, maxAgeMs || Infinity);
      if (nowMs >= this.#retryAtMs) {
        await this.run(isExpiryDue).catch((err: unknown) => {
          this.#retryAtMs = performance.now() + RETRY_MS;
          this.#context.log.error({ err }, 'image garbage collection failed');
        });
      }
      this.#timer?.refresh();
    };
    this.#timer = setTimeout(() => void tick(), Math.min(CHECK_INTERVAL_MS, maxAgeMs || Infinity)).unref();
  }

  /** Ends a running pass after its current removal. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    await this.#passes.idle();
  }

  /** Runs one pass, and returns the IDs of the removed images. */
  run(includesExpiry: boolean): Promise<readonly string[]> {
    return this.#passes.run(async () => {
      this.#needs = undefined;
      const expired = includesExpiry ? await this.#removeExpired() : [];
      return this.#settings.highPercent === 0 ? expired : [...expired, ...(await this.#freeSpace())];
    });
  }

  async #removeExpired(): Promise<readonly string[]> {
    const { highPercent, maxAgeMs } = this.#settings;
    const { images } = this.#context;
    const limits = { nowMs: Date.now(), maxAgeMs };
    const removed: string[] = [];
    this.#expiredAtMs = performance.now();
    await images.saveUse();
    if (highPercent === 0 || maxAgeMs === 0) {
      return removed;
    }
    // Images that a user keeps cause no request to the leader.
    const candidates = this.#unused().filter((image) => hasExpired(image, limits) && !isKeptByUser(image));
    for (const { id } of candidates) {
      const needs = this.#isStopped ? undefined : await this.#currentNeeds();
      if (needs === undefined) {
        break;
      }
      // The image may have been used or tagged during the pass.
      const image = images.has(id) && !images.isPinned(id) ? describeImage(images, id) : undefined;
      if (image !== undefined && hasExpired(image, limits) && isObsolete(image, needs)) {
        await this.#removeImage(id, 'age');
        removed.push(id);
      }
    }
    await this.#removeCache((record) => hasExpired(record, limits), 'age');
    return removed;
  }

  async #freeSpace(): Promise<readonly string[]> {
    const { highPercent, lowPercent, minAgeMs } = this.#settings;
    const removed: string[] = [];
    let percent = await this.#measure();
    const triedCacheIds = new Set<string>();
    const isTooFull = percent >= highPercent;
    for (; isTooFull && percent > lowPercent && !this.#isStopped; percent = await this.#measure()) {
      const cache = (await this.#ports.builds.cache()).filter(({ id }) => !triedCacheIds.has(id));
      const needs = await this.#currentNeeds();
      // No await between choosing and unlisting an image, so that a new container or pull cannot race with the removal.
      const next = nextToCollect({ images: this.#unused(), cache }, needs, { nowMs: Date.now(), minAgeMs });
      if (next === undefined) {
        break;
      } else if ('imageId' in next) {
        await this.#removeImage(next.imageId, 'disk usage');
        removed.push(next.imageId);
      } else {
        next.cacheIds.forEach((id) => triedCacheIds.add(id));
        await this.#removeCache(({ id }) => triedCacheIds.has(id), 'disk usage');
      }
    }
    this.#report(percent);
    return removed;
  }

  #report(percent: number): void {
    const { highPercent } = this.#settings;
    const hasFailed = percent >= highPercent;
    this.#retryAtMs = hasFailed ? performance.now() + RETRY_MS : 0;
    if (hasFailed === this.#hasFailed) {
      return;
    }
    this.#hasFailed = hasFailed;
    this.#ports.onFailure?.(hasFailed ? { threshold: String(highPercent) } : undefined);
    if (hasFailed) {
      const fields = { percent: Math.round(percent), highPercent };
      this.#context.log.warn(fields, 'garbage collection cannot free enough disk space');
    }
  }

  async #measure(): Promise<number> {
    if (this.#ports.measure !== undefined) {
      return this.#ports.measure();
    }
    const disk = await statfs(this.#context.paths.images);
    return Math.max(usedPercent(disk), usedInodesPercent(disk));
  }

  async #removeImage(imageId: string, cause: Cause): Promise<void> {
    const { images, events, log } = this.#context;
    const fields = { imageId, names: images.referencesOf(imageId), lastUsedAtMs: images.usedAtMs(imageId) };
    await images.remove(imageId);
    events.publish({ kind: 'image', action: 'delete', actorId: imageId, attributes: { name: imageId } });
    log.info({ ...fields, cause }, 'removed an unused image');
  }

  async #removeCache(isPrunable: (record: BuildCacheRecord) => boolean, cause: Cause): Promise<void> {
    const { ids, reclaimedBytes } = await this.#ports.builds.pruneCache({ isPrunable });
    if (ids.length > 0) {
      this.#context.log.info({ records: ids.length, reclaimedBytes, cause }, 'removed unused build cache');
    }
  }

  /** Returns undefined if the leader does not respond, and does not ask again in the same pass. */
  async #currentNeeds(): Promise<ImageNeeds | undefined> {
    const { exchange } = this.#ports;
    if (this.#needs === undefined || performance.now() > this.#needs.untilMs) {
      const unused = this.#unused();
      const value = exchange.isStandalone
        ? standaloneNeeds(unused)
        : await exchange.needs(unused.map(({ id }) => id));
      this.#needs = { value, untilMs: value === undefined ? Infinity : performance.now() + NEEDS_TTL_MS };
    }
    return this.#needs.value;
  }

  #unused(): UnusedImage[] {
    const { containers, images } = this.#context;
    const used = new Set(containers.list().flatMap(({ record }) => imageIdsOf(record)));
    return images
      .list()
      .filter(({ id }) => !used.has(id) && !images.isPinned(id))
      .map(({ id }) => describeImage(images, id));
  }
}

function describeImage(images: ImageStore, id: string): UnusedImage {
  const names = images.referencesOf(id);
  const tags = names.filter((name) => !name.includes('@'));
  const registryNames = images.registryNamesOf(id);
  const isLocalTag = (name: string): boolean => {
    const parsed = parseReferenceParts(name);
    return !parsed.ok || isOnlyOnNodes(parsed.value, registryNames);
  };
  return {
    id,
    tags: tags.map((name) => images.reference(name)?.builtFor ?? 'user'),
    isAnonymous: images.isAnonymous(id),
    isInRegistry: registryNames.length > 0 && !tags.some(isLocalTag),
    isFromPeer: names.some((name) => images.reference(name)?.isLocal === true),
    lastUsedAtMs: images.usedAtMs(id),
  };
}
