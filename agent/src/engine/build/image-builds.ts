import { randomBytes } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { existsSync, type StatsFs } from 'node:fs';
import { mkdir, readdir, statfs } from 'node:fs/promises';
import { join } from 'node:path';

import { KeyedMutex, Mutex } from '@skep/io/concurrency';
import { SwarmError, newHexId } from '@skep/kernel';
import { familiarReference, formatReference, parseReference, type ImageReference } from '@skep/oci';

import type {
  BuildApi,
  BuildCacheRecord,
  BuildRequest,
  BuildResult,
  CachePruneOptions,
  ImageFiles,
} from '../api/build-api.ts';
import type { BuildCall, BuildReport } from '../api/build-report.ts';
import { removeCgroups } from '../runtime/cgroup-host.ts';
import { buildImage, planOptions } from './build-image.ts';
import { CacheMounts } from './cache/cache-mounts.ts';
import { ContextCopies } from './cache/context-copies.ts';
import { planCachePrune } from './cache/plan-prune.ts';
import { StepCache } from './cache/step-cache.ts';
import { FilePool } from './files/file-pool.ts';
import { ImageViews } from './image-files.ts';
import { inspectBuild } from './inspect-build.ts';
import { removeBuildFirewalls } from './run/build-firewall.ts';
import { buildCgroups } from './run/run-spec.ts';
import { removeBuildCgroup } from './run/run-step.ts';
import type { Build, Builder } from './session/build.ts';
import { BuildProgress } from './session/progress.ts';
import { removeRunDirectories } from './session/run-directory.ts';
import { Workspace, removeWorkspaces } from './session/workspace.ts';

/** A full cache is reduced to this share of its limits, so that not every build has to prune it. */
const PRUNE_TARGET_SHARE = 0.8;
const CACHE_RECORDS_MAX = 5000;
/** With less of the disk free, a failed build does not keep its steps. */
const FREE_SHARE_MIN = 0.05;
/** The entries of the builds directory. */
const ENTRIES = { work: 'work', mounts: 'mounts', steps: 'steps.json' };

export interface ImageBuildsOptions extends Pick<Builder, 'context' | 'images' | 'exchange' | 'registries'> {
  readonly cacheBytesMax: number;
}

/** Runs the builds of an engine and maintains their cache. */
export class ImageBuilds implements BuildApi {
  readonly #builder: Builder;
  readonly #cacheBytesMax: number;
  readonly #work: string;
  readonly #views: ImageViews;
  readonly #active = new Map<Build, Promise<unknown>>();
  /** Serializes cleanup and pruning. Builds do not wait for it. */
  readonly #maintenance = new Mutex();
  #recovered: Promise<void> = Promise.resolve();

  constructor({ cacheBytesMax, ...options }: ImageBuildsOptions) {
    const { context } = options;
    this.#cacheBytesMax = cacheBytesMax;
    this.#work = join(context.paths.builds, ENTRIES.work);
    this.#views = new ImageViews(context);
    this.#builder = {
      ...options,
      files: new FilePool(this.#work),
      steps: new StepCache(join(context.paths.builds, ENTRIES.steps), context),
      cacheMounts: new CacheMounts(join(context.paths.builds, ENTRIES.mounts)),
      contextCopies: new ContextCopies(this.#work),
      locks: new KeyedMutex(),
      isInUse: this.#isInUse,
    };
  }

  /** Loads the cache, and cleans up after interrupted builds in the background. */
  async open(): Promise<void> {
    const { context, steps } = this.#builder;
    const { builds } = context.paths;
    await steps.load();
    this.#recovered = this.#inBackground(async () => {
      await this.#views.clean();
      await removeBuildCgroup(context, buildCgroups(context));
      await removeRunDirectories(context.paths);
      if (existsSync(builds)) {
        await mkdir(this.#work, { recursive: true, mode: 0o700 });
        if ((await readdir(this.#work)).length > 0) {
          await removeBuildFirewalls().catch((err: unknown) => {
            context.log.warn({ err }, 'failed to remove the firewall rules of interrupted builds');
          });
        }
        await removeWorkspaces(this.#work);
      }
    });
  }

  async close(): Promise<void> {
    const { steps, files } = this.#builder;
    this.#active.forEach((_result, { fail }) =>
      fail(new SwarmError('unavailable', 'the engine is shutting down')),
    );
    await Promise.allSettled(this.#active.values());
    await this.#maintenance.run(() => Promise.all([steps.flush(), files.close(), this.#views.close()]));
  }

  async openFiles(imageId: string): Promise<ImageFiles> {
    await this.#recovered;
    return this.#views.open(imageId, newName());
  }

  async build(request: BuildRequest): Promise<BuildResult> {
    const tags = (request.tags ?? []).map(parseTag);
    const { context } = this.#builder;
    return this.#start(request, async (build) => {
      const { image, isNew, epochMs } = await buildImage(build);
      const builtFor = request.deployedImages === undefined ? undefined : 'stack';
      for (const tag of tags) {
        await context.images.tag(image.id, formatReference(tag), { builtFor });
        const attributes = { name: familiarReference(tag) };
        context.events.publish({ kind: 'image', action: 'tag', actorId: image.id, attributes });
      }
      if (builtFor === 'stack') {
        // A stack that may not assign the tag runs the image by digest.
        await context.images.clearAnonymous(image.id);
      }
      return { imageId: image.id, isNew, epochMs, tags: tags.map(familiarReference) };
    });
  }

  inspect(request: BuildRequest, call: BuildCall): Promise<BuildReport> {
    return this.#start(request, (build) => inspectBuild(build, call, planOptions(build)));
  }

  async #start<T>(request: BuildRequest, work: (build: Build) => Promise<T>): Promise<T> {
    await this.#recovered;
    const failure = new AbortController();
    const build: Build = {
      ...this.#builder,
      request,
      workspace: new Workspace(join(this.#work, newName()), this.#builder.context.images),
      progress: new BuildProgress(request),
      signal: AbortSignal.any([failure.signal, request.signal ?? failure.signal]),
      fail: (error) => failure.abort(error),
      usedSteps: new Set(),
      usedMounts: new Map(),
      emptiedMounts: new Map(),
    };
    setMaxListeners(0, build.signal);
    const result = this.#run(build, work);
    this.#active.set(build, result);
    return result;
  }

  async #run<T>(build: Build, work: (build: Build) => Promise<T>): Promise<T> {
    const { context, request, workspace } = build;
    let hasFailed = false;
    try {
      return await work(build);
    } catch (cause: unknown) {
      hasFailed = true;
      throw request.signal?.aborted === true
        ? new SwarmError('cancelled', 'the build was cancelled', { cause })
        : cause;
    } finally {
      // The sender of a context that no step has read must not keep waiting.
      Object.values(request.contexts ?? {}).forEach(
        (each) => each.kind === 'archive' && each.archive.destroy(),
      );
      const released = workspace.release();
      await Promise.allSettled([released]);
      this.#active.delete(build);
      void this.#inBackground(async () => {
        await released;
        if (this.#active.size === 0) {
          removeCgroups(context.cgroups, buildCgroups(context));
        }
        await workspace.removeFiles();
        await build.contextCopies.remove([]);
        if (hasFailed && isNearlyFull(await statfs(context.paths.dataRoot))) {
          const isPrunable = ({ id }: BuildCacheRecord): boolean => build.usedSteps.has(id);
          await this.#remove(planCachePrune(await this.#records(), { all: false, keepBytes: 0, isPrunable }));
        }
        await build.cacheMounts.recordUse(build.usedMounts, Date.now());
        await this.#enforceLimits();
      });
    }
  }

  cache(): Promise<readonly BuildCacheRecord[]> {
    return this.#maintenance.run(() => this.#records());
  }

  async pruneCache({
    all = false,
    keepBytes = 0,
    isPrunable = () => true,
  }: CachePruneOptions = {}): ReturnType<BuildApi['pruneCache']> {
    const removed = await this.#maintenance.run(async () =>
      this.#remove(planCachePrune(await this.#records(), { all, keepBytes, isPrunable })),
    );
    return { ids: removed.map(({ id }) => id), reclaimedBytes: sizeOf(removed) };
  }

  readonly #isInUse = (id: string): boolean =>
    [...this.#active.keys()].some(({ usedSteps, usedMounts }) => usedSteps.has(id) || usedMounts.has(id));

  async #records(): Promise<readonly BuildCacheRecord[]> {
    const { steps, cacheMounts, contextCopies } = this.#builder;
    return [
      ...steps.records(this.#isInUse),
      ...contextCopies.records(),
      ...(await cacheMounts.records(this.#isInUse)),
    ];
  }

  async #remove(records: readonly BuildCacheRecord[]): Promise<readonly BuildCacheRecord[]> {
    const { steps, cacheMounts, contextCopies } = this.#builder;
    const removed = records.filter(({ kind }) => kind !== 'mount');
    await contextCopies.remove(removed.map(({ id }) => id));
    await steps.remove(removed.map(({ id }) => id));
    for (const record of records.filter(({ kind }) => kind === 'mount')) {
      if (await cacheMounts.remove(record.id, join(this.#work, newName()), this.#isInUse)) {
        removed.push(record);
      }
    }
    return removed;
  }

  async #enforceLimits(): Promise<void> {
    const records = await this.#records();
    const oldest = (keepBytes: number): readonly BuildCacheRecord[] =>
      planCachePrune(records, { all: true, keepBytes, isPrunable: () => true });
    const evict = async (chosen: readonly BuildCacheRecord[]): Promise<void> => {
      const removed = await this.#remove(chosen);
      const fields = { records: removed.length, reclaimedBytes: sizeOf(removed), cause: 'cache size' };
      this.#builder.context.log.info(fields, 'removed unused build cache');
    };
    if (sizeOf(records) > this.#cacheBytesMax) {
      await evict(oldest(this.#cacheBytesMax * PRUNE_TARGET_SHARE));
    } else if (records.length > CACHE_RECORDS_MAX) {
      await evict(oldest(0).slice(0, records.length - CACHE_RECORDS_MAX * PRUNE_TARGET_SHARE));
    } else {
      await this.#builder.steps.collectReplaced();
    }
  }

  #inBackground(work: () => Promise<void>): Promise<void> {
    return this.#maintenance.run(work).catch((err: unknown) => {
      this.#builder.context.log.warn({ err }, 'failed to clean up after a build');
    });
  }
}

function isNearlyFull({ bavail, blocks, ffree, files }: StatsFs): boolean {
  return bavail < blocks * FREE_SHARE_MIN || ffree < files * FREE_SHARE_MIN;
}

function newName(): string {
  return newHexId(randomBytes).slice(0, 16);
}

function sizeOf(records: readonly BuildCacheRecord[]): number {
  return records.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

function parseTag(text: string): ImageReference {
  const reference = parseReference(text);
  if (!reference.ok || reference.value.digest !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      reference.ok
        ? 'refusing to create a tag with a digest reference'
        : `invalid argument "${text.slice(0, 100)}" for tag: ${reference.error.message}`,
    );
  }
  return reference.value;
}
