import { lookup } from 'node:dns/promises';
import { addAbortSignal, type Readable } from 'node:stream';

import { withTimeout } from '@skep/io/timers';
import { SwarmError, defined, formatDurationMs, isLoopbackHost } from '@skep/kernel';
import {
  DEFAULT_PROJECT,
  isForeignImage,
  qualifiedImage,
  type BuildOptions,
  type BuiltImage,
} from '@skep/model';
import { formatReference, repositoryName, type ImageReference } from '@skep/oci';
import type { BuildJob, BuildMessage } from '@skep/wire';

import type { BuildRequest } from '../engine/api/build-api.ts';
import type { EngineApi } from '../engine/api/engine-api.ts';
import type { RegistryCredentials, TransferProgress } from '../engine/api/image-api.ts';
import { BuildLog } from './build-log.ts';
import { toEngineRequest } from './engine-request.ts';
import type { ImageTagger, TagRequest, TaggedImage } from './image-tagger.ts';

/** Longer than a manager waits for a credential helper. */
const CREDENTIALS_TIMEOUT_MS = 60_000;
const REGISTRY_CHECK_MS = 5000;

/** The stream on which a manager runs or follows a build. */
export interface BuildChannel {
  readonly input: Readable;
  /** Resolves when the stream can take more. */
  readonly send: (message: BuildMessage) => Promise<void>;
  /** Aborted when the stream has closed. */
  readonly signal: AbortSignal;
}

export interface BuildPorts {
  readonly engine: Pick<EngineApi, 'builds' | 'images'>;
  readonly tagger: ImageTagger;
  /** The subnets of this host's container networks. */
  readonly containerSubnets: () => readonly string[];
}

/** One build or image upload, from its input to its tagged images. */
export class RunningBuild {
  readonly log = new BuildLog();
  readonly #job: BuildJob;
  readonly #channel: BuildChannel;
  readonly #ports: BuildPorts;
  readonly #abort = new AbortController();
  readonly #credentials = new Map<string, PromiseWithResolvers<RegistryCredentials | undefined>>();
  /** Rejects with the reason of the abort. */
  readonly #aborted: Promise<never>;

  constructor(job: BuildJob, channel: BuildChannel, ports: BuildPorts) {
    this.#job = job;
    this.#channel = channel;
    this.#ports = ports;
    const { signal } = this.#abort;
    this.#aborted = new Promise((_resolve, reject) =>
      signal.addEventListener('abort', () => reject(signal.reason as Error)),
    );
    this.#aborted.catch(() => undefined);
    addAbortSignal(signal, channel.input);
  }

  abort(reason: SwarmError): void {
    this.#abort.abort(reason);
  }

  provideCredentials(repository: string, credentials: RegistryCredentials | undefined): void {
    this.#credentials.get(repository)?.resolve(credentials);
  }

  /** Builds an image, or loads the input if there are no options. Ends at the job's timeout. */
  async run(options: BuildOptions | undefined, scratch: string): Promise<BuiltImage[]> {
    const { signal } = this.#abort;
    const { timeoutMs } = this.#job;
    const timer = setTimeout(() => {
      const message = `the build timed out after ${formatDurationMs(timeoutMs)}; set a longer timeout`;
      this.abort(new SwarmError('deadline_exceeded', message));
    }, timeoutMs);
    try {
      const images = options === undefined ? await this.#load() : [await this.#build(options, scratch)];
      signal.throwIfAborted();
      const builtFor = this.#job.stack === undefined ? 'cluster' : 'stack';
      return await this.#tag(images, options && builtFor);
    } catch (error: unknown) {
      throw signal.aborted ? signal.reason : error;
    } finally {
      clearTimeout(timer);
    }
  }

  /** A client that does not read pauses the build, but cannot keep it from being cancelled. */
  readonly write = async (text: string): Promise<void> => {
    this.log.append(text);
    await this.#send({ type: 'output', text });
  };

  #send(message: BuildMessage): Promise<void> {
    const { signal } = this.#abort;
    return new Promise((resolve) => {
      const done = (): void => {
        signal.removeEventListener('abort', done);
        resolve();
      };
      signal.addEventListener('abort', done);
      this.#channel.send(message).then(done, done);
      if (signal.aborted) {
        done();
      }
    });
  }

  readonly #onProgress = ({ id, status, currentBytes }: TransferProgress): void => {
    if (currentBytes === undefined) {
      void this.write(`${id === '' ? '' : `${id}: `}${status}\n`);
    }
  };

  /** The tags in the archive get the prefix of the project, as those of a build get it from the manager. */
  async #load(): Promise<readonly TaggedImage[]> {
    const images = await this.#ports.engine.images.load(this.#channel.input, { skipsTags: true });
    const { imageScope = { project: DEFAULT_PROJECT, others: [] } } = this.#job.restrictions;
    const qualify = (tag: string): string => {
      const qualified = qualifiedImage(imageScope.project, tag);
      if (isForeignImage(imageScope, qualified)) {
        const message = `the tag ${tag} has the prefix of another project; save the image with another tag`;
        throw new SwarmError('invalid_argument', message);
      }
      return qualified;
    };
    return images.map(({ imageId, tags }) => ({ imageId, tags: tags.map(qualify) }));
  }

  async #build(options: BuildOptions, scratch: string): Promise<TaggedImage> {
    const { engine, tagger, containerSubnets } = this.#ports;
    const { cacheScope, imageScope, nodeAddresses, limits } = this.#job.restrictions;
    const { tags = [] } = options;
    if (this.#job.stack === undefined) {
      await tagger.check(tags, this.#tagRequest());
    }
    const { imageId } = await engine.builds.build({
      ...(await toEngineRequest(options, this.#channel.input, scratch, limits)),
      ...defined<Partial<BuildRequest>>({
        cacheScope,
        imageScope,
        deployedImages: this.#job.deployedImages,
        rejectsLfsPointers: this.#job.commit !== undefined,
        blockedNetworks: nodeAddresses && [...nodeAddresses, ...containerSubnets()],
      }),
      credentials: (registry, repository) => this.#credentialsFor(registry, repository),
      onOutput: this.write,
      onProgress: this.#onProgress,
      signal: this.#abort.signal,
    });
    await this.write(`Successfully built ${imageId.replace('sha256:', '').slice(0, 12)}\n`);
    return { imageId, tags };
  }

  async #tag(images: readonly TaggedImage[], builtFor: TagRequest['builtFor']): Promise<BuiltImage[]> {
    const denied = await this.#ports.tagger.assign(images, { ...this.#tagRequest(), builtFor });
    const built: BuiltImage[] = [];
    for (const { imageId, tags } of images) {
      for (const tag of tags) {
        const reason = denied.get(tag);
        await this.write(
          reason === undefined
            ? `Successfully tagged ${tag}\n`
            : `WARNING: the tag ${tag} is not assigned, because ${reason}. The stack runs the image by digest.\n`,
        );
      }
      const { manifestDigest } = await this.#ports.engine.images.inspect(imageId);
      built.push({ id: imageId, digest: manifestDigest, tags: tags.filter((tag) => !denied.has(tag)) });
    }
    return built;
  }

  #tagRequest(): TagRequest {
    return { job: this.#job, isInRegistry: (reference) => this.#isInRegistry(reference) };
  }

  /** False also if the registry does not respond, because a cluster may have no access to the internet. */
  async #isInRegistry(reference: ImageReference): Promise<boolean> {
    // Image names with a project prefix do not exist in a registry.
    if ((this.#job.restrictions.imageScope?.project ?? DEFAULT_PROJECT) !== DEFAULT_PROJECT) {
      return false;
    }
    try {
      const credentials = await this.#credentialsFor(reference.domain, repositoryName(reference));
      const signal = AbortSignal.any([this.#abort.signal, AbortSignal.timeout(REGISTRY_CHECK_MS)]);
      await this.#ports.engine.images.resolveDigest(
        formatReference(reference),
        defined({ credentials, signal }),
      );
      return true;
    } catch {
      this.#abort.signal.throwIfAborted();
      return false;
    }
  }

  /** Precedes every request to a registry. The manager sends only the credentials that the build asks for. */
  async #credentialsFor(registry: string, repository: string): Promise<RegistryCredentials | undefined> {
    if (this.#job.restrictions.nodeAddresses !== undefined) {
      await assertNotLoopback(registry);
    }
    let response = this.#credentials.get(repository);
    if (response === undefined) {
      response = Promise.withResolvers();
      this.#credentials.set(repository, response);
      await this.#send({ type: 'credentials', repository });
    }
    const message = `the request to the manager for the credentials of ${registry} timed out`;
    return withTimeout(Promise.race([response.promise, this.#aborted]), CREDENTIALS_TIMEOUT_MS, message);
  }
}

/** A name that does not resolve passes, because an HTTP proxy or a mirror may serve it. */
async function assertNotLoopback(registry: string): Promise<void> {
  const host = registry.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  const found = registry === 'docker.io' ? [] : await lookup(host, { all: true }).catch(() => []);
  if (isLoopbackHost(host) || found.some(({ address }) => isLoopbackHost(address))) {
    throw new SwarmError(
      'permission_denied',
      `the registry ${registry} is on the host's loopback interface, which requires the permission host.network`,
    );
  }
}
