import type { Readable } from 'node:stream';

import type { FileStat, FrontendSolve } from '@skep/buildkit';
import { ignoreLines } from '@skep/buildkit/patterns';
import { SwarmError, decodeTextLossy, defined, errorMessage } from '@skep/kernel';

import type { BuildRequest, BuildSource, NamedContext } from '../../engine/api/build-api.ts';
import type { EngineApi } from '../../engine/api/engine-api.ts';
import { showWarnings, toCallResult, type CallResult } from './build-calls.ts';
import { toGrpcError, type SourceFile } from './build-failure.ts';
import type { ProgressStep } from './build-progress.ts';
import type { BuildRun } from './build-run.ts';
import type { ClientSession } from './client-session.ts';
import { followPaths } from './follow-paths.ts';
import {
  readFrontendOptions,
  solveSettings,
  type ContextLocation,
  type FrontendOptions,
} from './frontend-options.ts';
import { imageOfDefinition } from './image-definition.ts';
import { archiveOf, listedFile } from './received-archive.ts';
import { StepReporter } from './step-reporter.ts';

const DOCKERFILE_BYTES_MAX = 1024 * 1024;
const HUB = { domain: 'docker.io', host: 'registry-1.docker.io' };
const DOCKERIGNORE = '.dockerignore';

export interface DockerfileBuild {
  readonly engine: Pick<EngineApi, 'builds' | 'info'>;
  readonly run: BuildRun;
  readonly request: FrontendSolve;
  readonly session: ClientSession | undefined;
  readonly findSession: (id: string) => Promise<ClientSession>;
  readonly signal: AbortSignal;
}

/** Runs a `dockerfile.v0` solve request with the files of the client's session. @throws GrpcError */
export async function buildDockerfile(build: DockerfileBuild): Promise<string | CallResult> {
  const errorContext: { file?: SourceFile } = {};
  try {
    return await runBuild(build, readFrontendOptions(build.request.options), errorContext);
  } catch (error) {
    throw toGrpcError(build.signal.aborted ? build.signal.reason : error, errorContext.file);
  }
}

async function runBuild(
  build: DockerfileBuild,
  options: FrontendOptions,
  errorContext: { file?: SourceFile },
): Promise<string | CallResult> {
  const { engine, run, session, signal } = build;
  const { overrides } = run;
  const requested = { ...options.request, ...overrides };
  const files = new ClientFiles(build, options);
  const dockerfile = overrides.source === undefined ? await files.dockerfile() : undefined;
  if (dockerfile !== undefined) {
    errorContext.file = { name: options.filename, text: dockerfile.text };
  }
  const contexts = Object.entries(options.contexts);
  const steps = new StepReporter(run.progress);
  options.warnings.forEach((text) => steps.handleEvent({ kind: 'warning', text }));
  const dockerfileOptions = defined({ dockerfileText: dockerfile?.text, isFiltered: true });
  try {
    const request: BuildRequest = {
      ...requested,
      ...dockerfileOptions,
      ...solveSettings(run.request, requested),
      dockerfile: options.filename,
      source: overrides.source ?? (await files.source(options.context, dockerfile?.ignored)),
      contexts: Object.fromEntries(
        await Promise.all(
          contexts.map(async ([name, location]) => [name, await files.named(location)] as const),
        ),
      ),
      ...(session && { secret: (id) => session.secret(id), sshAgent: (id) => session.sshAgent(id) }),
      credentials: async (registry, repository) =>
        (await overrides.credentials?.(registry, repository)) ??
        session?.credentials(registry === HUB.domain ? HUB.host : registry),
      onEvent: (event) => {
        steps.handleEvent(event);
        return run.progress.drained();
      },
      onProgress: (progress) => steps.transfer(progress),
      onWarnings: (warnings, text) => showWarnings(run.progress, warnings, { name: options.filename, text }),
      signal,
    };
    if (options.call !== undefined) {
      return toCallResult(await engine.builds.inspect(request, options.call), options.filename);
    }
    const { imageId, isNew, epochMs } = await engine.builds.build(request);
    steps.end();
    run.epochsMs.set(imageId, epochMs);
    if (isNew) {
      run.newImages.add(imageId);
    }
    return imageId;
  } catch (error) {
    steps.end(error);
    throw error;
  } finally {
    files.close();
  }
}

/** Reads the Dockerfile and the build contexts from the client. */
class ClientFiles {
  readonly #build: DockerfileBuild;
  readonly #options: FrontendOptions;
  readonly #openArchives: Readable[] = [];

  constructor(build: DockerfileBuild, options: FrontendOptions) {
    this.#build = build;
    this.#options = options;
  }

  /** Returns the session that serves a directory. Defaults to the build's session. */
  session(directory = ''): Promise<ClientSession> {
    const { run, findSession } = this.#build;
    return findSession(this.#options.sessions[directory] ?? run.sessionId);
  }

  /** Reads the Dockerfile and its `<name>.dockerignore`. Returns undefined if they are part of a remote context. */
  async dockerfile(): Promise<{ readonly text: string; readonly ignored: string | undefined } | undefined> {
    const { filename, dockerfileDirectory: directory } = this.#options;
    if (directory === undefined) {
      return undefined;
    }
    const step = this.#build.run.progress.begin(`[internal] load build definition from ${filename}`);
    try {
      // Like Docker, fall back to `dockerfile` for the default name.
      const names = [filename, ...(filename === 'Dockerfile' ? ['dockerfile'] : [])];
      const found = await this.#read(
        directory,
        [filename, `${filename}${DOCKERIGNORE}`, ...names.slice(1)],
        step,
      );
      const text = names.map((name) => found.get(name)).find((each) => each !== undefined);
      if (text === undefined) {
        throw new SwarmError(
          'invalid_argument',
          `failed to read dockerfile: open ${filename}: no such file or directory`,
        );
      }
      step.end();
      return { text, ignored: found.get(`${filename}${DOCKERIGNORE}`) };
    } catch (error) {
      step.end(errorMessage(error));
      throw error;
    }
  }

  /** Returns the main build context. Only the files that the Dockerfile uses are transferred. */
  async source(location: ContextLocation, ignored: string | undefined): Promise<BuildSource> {
    if (location.kind !== 'local') {
      const other = await this.named(location);
      if (other.kind === 'image') {
        throw new SwarmError(
          'invalid_argument',
          'an image cannot be the main build context; use a named context (--build-context)',
        );
      }
      return other;
    }
    return this.#directory(location.name, ignored);
  }

  async #directory(name: string, ignored?: string): Promise<BuildSource> {
    let file: Promise<string> | undefined;
    const ignorePatterns = async (): Promise<string[]> =>
      ignoreLines(ignored ?? (await (file ??= this.#ignoreFile(name))));
    return {
      kind: 'client',
      ignorePatterns,
      key: `${(await this.session(name)).sharedKey}:${name}`,
      open: async (paths, select) => {
        const excluded = await ignorePatterns();
        return this.#archive(name, { paths: followPaths(paths), excluded }, (stats) =>
          select(stats.map(listedFile)),
        );
      },
    };
  }

  /** Resolves a named context. */
  async named(location: ContextLocation): Promise<NamedContext> {
    const { request, signal } = this.#build;
    switch (location.kind) {
      case 'local':
        return this.#directory(location.name);
      case 'upload': {
        const archive = (await this.session()).upload(location.path, signal);
        this.#openArchives.push(archive);
        return { kind: 'archive', archive };
      }
      case 'input': {
        const reference = imageOfDefinition(request.inputs[location.name] ?? { def: [], metadata: {} });
        if (reference === undefined) {
          throw new SwarmError('unimplemented', `build context ${location.name} has an unsupported type`);
        }
        return { kind: 'image', reference };
      }
      case 'git':
      case 'url':
      case 'image':
        return location;
    }
  }

  /** Closes the archives that the build has not fully read. */
  close(): void {
    this.#openArchives.forEach((archive) => archive.destroy());
  }

  async #archive(
    directory: string,
    filter: { readonly paths?: readonly string[]; readonly excluded: readonly string[] },
    select: (listing: readonly FileStat[]) => ReadonlySet<string>,
  ): Promise<Readable> {
    const session = await this.session(directory);
    const { run, signal } = this.#build;
    const isMain = directory === 'context';
    const step = run.progress.begin(
      isMain ? '[internal] load build context' : `[internal] load build context ${directory}`,
    );
    const { dataRoot } = await this.#build.engine.info();
    const onBytes = (bytes: number): void => step.transfer('transferring context:', bytes);
    const archive = archiveOf(session.files(directory, filter, signal, select), onBytes, dataRoot);
    archive.once('end', () => step.end());
    archive.once('error', (error) => step.end(errorMessage(error)));
    this.#openArchives.push(archive);
    return archive;
  }

  async #ignoreFile(directory: string): Promise<string> {
    const step = this.#build.run.progress.begin(`[internal] load ${DOCKERIGNORE}`);
    try {
      const found = await this.#read(directory, [DOCKERIGNORE], step);
      step.end();
      return found.get(DOCKERIGNORE) ?? '';
    } catch (error) {
      step.end(errorMessage(error));
      throw error;
    }
  }

  /** Reads small text files, keyed by path. */
  async #read(
    directory: string,
    paths: readonly string[],
    step: ProgressStep,
  ): Promise<ReadonlyMap<string, string>> {
    const session = await this.session(directory);
    const texts = new Map<string, string>();
    let bytes = 0;
    for await (const { stat, content } of session.files(directory, { paths }, this.#build.signal)) {
      const chunks: Uint8Array[] = [];
      for await (const chunk of content ?? []) {
        bytes += chunk.length;
        if (bytes > DOCKERFILE_BYTES_MAX) {
          throw new SwarmError('invalid_argument', `${stat.path} exceeds the Dockerfile size limit of 1 MiB`);
        }
        chunks.push(chunk);
      }
      if (content !== undefined) {
        texts.set(stat.path, decodeTextLossy(Buffer.concat(chunks)));
      }
    }
    step.transfer('transferring:', bytes, bytes);
    return texts;
  }
}
