import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';

import { SwarmError } from '@skep/kernel';

import type {
  BuildApi,
  BuildCacheRecord,
  BuildRequest,
  BuildResult,
  CachePruneOptions,
  ImageFiles,
} from '../../engine/api/build-api.ts';

const CACHE_RECORD: BuildCacheRecord = {
  id: 'cd'.repeat(32),
  kind: 'step',
  parent: undefined,
  description: 'RUN true',
  isInUse: false,
  isShared: false,
  sizeBytes: 12,
  createdAtMs: 1000,
  lastUsedAtMs: 2000,
  usageCount: 3,
};

/** Fake builder that reads the context and returns immediately. The target `broken` fails midway. */
export class FakeBuilds implements BuildApi {
  readonly requests: BuildRequest[] = [];
  prunes: CachePruneOptions[] = [];
  imageId = `sha256:${'ab'.repeat(32)}`;
  /** Hook that runs during each build. */
  onBuild: (request: BuildRequest) => Promise<void> = () => Promise.resolve();

  async build(request: BuildRequest): Promise<BuildResult> {
    this.requests.push(request);
    if (request.source.kind === 'archive') {
      await text(request.source.archive);
    } else if (request.source.kind === 'client') {
      await text(await request.source.open(['/'], (listing) => new Set(listing.map(({ path }) => path))));
    }
    await this.onBuild(request);
    await request.onOutput?.('Step 1/1 : FROM scratch\n', 'stdout');
    if (request.target === 'broken') {
      throw new SwarmError('failed_precondition', 'it broke', { details: { exitCode: 7 } });
    }
    return { imageId: this.imageId, isNew: true, tags: request.tags ?? [] };
  }

  inspect(): Promise<never> {
    return Promise.reject(new Error('the fake builder does not parse Dockerfiles'));
  }

  openFiles(): Promise<ImageFiles> {
    return Promise.resolve({
      directory: '/nonexistent',
      pack: () => Readable.from(['tar']),
      close: () => Promise.resolve(),
    });
  }

  async cache(): Promise<readonly BuildCacheRecord[]> {
    return [CACHE_RECORD];
  }

  async pruneCache(options: CachePruneOptions = {}): Promise<{ ids: string[]; reclaimedBytes: number }> {
    this.prunes.push(options);
    return options.isPrunable?.(CACHE_RECORD) === false
      ? { ids: [], reclaimedBytes: 0 }
      : { ids: [CACHE_RECORD.id], reclaimedBytes: CACHE_RECORD.sizeBytes };
  }
}
