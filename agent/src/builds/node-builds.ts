import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import type { Logger } from 'pino';

import { SwarmError, defined, errorMessage, toErrorRecord } from '@skep/kernel';
import { DEFAULT_PROJECT, type BuildOptions, type BuildRecord } from '@skep/model';
import { tooManyBuilds, type BuildHostRequest, type BuildJob, type BuildStreamOpen } from '@skep/wire';

import { BuildStore } from './build-store.ts';
import { ImageTagger } from './image-tagger.ts';
import { RunningBuild, type BuildChannel, type BuildPorts } from './running-build.ts';

const RUNNING_MAX = 8;
const ERROR_LENGTH_MAX = 2000;

export interface NodeBuildsOptions extends Omit<BuildPorts, 'tagger'> {
  readonly directory: string;
  /** Resolves when the leader knows this node's images. */
  readonly imagesReported: () => Promise<void>;
  readonly nowMs: () => number;
  readonly log: Logger;
}

interface Running {
  readonly build: RunningBuild;
  readonly finished: Promise<BuildRecord>;
  readonly project: string | undefined;
}

/** Runs the builds and image uploads that managers request, and keeps their records and logs. */
export class NodeBuilds {
  readonly #options: NodeBuildsOptions;
  readonly #running = new Map<string, Running>();
  #opened: { readonly store: BuildStore; readonly tagger: ImageTagger } | undefined;

  constructor(options: NodeBuildsOptions) {
    this.#options = options;
  }

  /** Opened on first use, because most nodes never build. */
  get #state(): { readonly store: BuildStore; readonly tagger: ImageTagger } {
    const { directory, engine } = this.#options;
    this.#opened ??= {
      store: new BuildStore(join(directory, 'records')),
      tagger: new ImageTagger(engine.images, join(directory, 'tags.json')),
    };
    return this.#opened;
  }

  /** @throws SwarmError `resource_exhausted`, or `not_found` for a log. A failed build is a `finished` message. */
  async serve(open: BuildStreamOpen, channel: BuildChannel): Promise<void> {
    if (open.kind === 'buildLog') {
      await this.#sendLog(open.build, open.follow, channel);
      return;
    }
    if (this.#running.size >= RUNNING_MAX) {
      throw new SwarmError(
        'resource_exhausted',
        `the node already runs ${String(RUNNING_MAX)} builds; wait for one to finish, or choose another node`,
      );
    }
    const { job } = open;
    const { project, concurrent = Infinity } = job.restrictions.limits ?? {};
    if ([...this.#running.values()].filter((each) => each.project === project).length >= concurrent) {
      throw tooManyBuilds(project ?? '', concurrent);
    }
    const build = new RunningBuild(job, channel, { ...this.#options, tagger: this.#state.tagger });
    channel.signal.addEventListener('abort', () => {
      build.abort(
        new SwarmError('cancelled', 'the client disconnected, or the node lost its connection to the leader'),
      );
    });
    const finished = this.#run(build, job, open.kind === 'build' ? open.options : undefined, channel);
    this.#running.set(job.id, { build, finished, project });
    const record = await finished.finally(() => this.#running.delete(job.id));
    await channel.send({ type: 'finished', build: record });
  }

  /** @throws SwarmError `not_found`, or `failed_precondition` for the cancellation of a finished build. */
  async handle(request: BuildHostRequest): Promise<BuildRecord[] | BuildRecord | null> {
    if (request.ask === 'builds') {
      return this.#state.store.list();
    }
    const running = this.#running.get(request.build);
    if (running === undefined) {
      const { id, state } = this.#recordOf(request.build);
      throw new SwarmError('failed_precondition', `build ${id} is not running; its state is ${state}`);
    }
    if (request.ask === 'buildCredentials') {
      running.build.provideCredentials(
        request.repository,
        request.credentials && defined(request.credentials),
      );
      return null;
    }
    running.build.abort(new SwarmError('cancelled', `the build was cancelled by ${request.cancelledBy}`));
    return running.finished;
  }

  async #run(
    build: RunningBuild,
    { id, requestedBy, stack, commit, restrictions }: BuildJob,
    options: BuildOptions | undefined,
    channel: BuildChannel,
  ): Promise<BuildRecord> {
    const { imagesReported, nowMs, log } = this.#options;
    const { store } = this.#state;
    const warn = (error: unknown): void =>
      log.warn({ build: id, err: errorMessage(error) }, 'failed to write the files of a build');
    const project = restrictions.imageScope?.project;
    const started = defined<BuildRecord>({
      ...{ id, requestedBy, stack, commit },
      project: project === DEFAULT_PROJECT ? undefined : project,
      quotaProject: restrictions.limits?.project,
      kind: options === undefined ? 'upload' : 'build',
      state: 'running',
      tags: options?.tags ?? [],
      startedAtMs: nowMs(),
      images: [],
    });
    await store.save(started).catch(warn);
    await channel.send({ type: 'started', build: started });
    let outcome: Partial<BuildRecord>;
    try {
      const images = await build.run(options, store.scratchOf(id));
      // A deploy that follows must find the images on this node.
      await imagesReported();
      outcome = { state: 'complete', images, tags: options?.tags ?? images.flatMap(({ tags }) => tags) };
    } catch (failure: unknown) {
      const { code } = toErrorRecord(failure);
      const error = { code, message: errorMessage(failure).slice(0, ERROR_LENGTH_MAX) };
      outcome = { state: code === 'cancelled' ? 'cancelled' : 'failed', error };
    }
    const record = { ...started, ...outcome, finishedAtMs: nowMs() };
    await rm(store.scratchOf(id), { recursive: true, force: true }).catch(warn);
    await store.save(record, build.log.text()).catch(warn);
    build.log.close();
    log.info({ build: id, requestedBy, state: record.state }, 'build finished');
    return record;
  }

  async #sendLog(id: string, isFollowed: boolean, { send, signal }: BuildChannel): Promise<void> {
    const running = this.#running.get(id);
    let build = this.#recordOf(id);
    const texts =
      running !== undefined && isFollowed
        ? running.build.log.follow(signal)
        : [running?.build.log.text() ?? this.#state.store.logOf(id)];
    await send({ type: 'started', build });
    for await (const text of texts) {
      await send({ type: 'output', text });
    }
    if (running !== undefined && isFollowed && !signal.aborted) {
      build = await running.finished;
    }
    if (build.state !== 'running') {
      await send({ type: 'finished', build });
    }
  }

  #recordOf(id: string): BuildRecord {
    const record = this.#state.store.get(id);
    if (record === undefined) {
      throw new SwarmError('not_found', `build ${id} not found`);
    }
    return record;
  }
}
