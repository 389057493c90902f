import { createReadStream } from 'node:fs';
import { mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { BUILD_UPLOAD_BYTES_MAX } from '@skep/contract';
import { runChecked } from '@skep/io/process';
import { SwarmError, decodeText, errorMessage, formatBytes, isSwarmError, unwrap } from '@skep/kernel';
import type { BuildOptions } from '@skep/model';

import type { GitBuildPlan } from '../build-plan.ts';
import { requireContent } from '../git-lfs.ts';
import { isSameServer, submoduleAddress, type Submodule } from '../submodules.ts';
import { GitRepository, type GitContext, type GitSource } from './git-repository.ts';

/** Counts every fetch of one build, so it also ends a cycle of submodules. */
const SUBMODULES_MAX = 64;

/** The complete request of a build. */
export interface BuildInput {
  readonly options: BuildOptions;
  /** The archives of the named contexts, then that of the main one. */
  readonly input: AsyncIterable<Uint8Array>;
}

/** A repository with all files of one commit. */
interface Checkout {
  readonly repository: GitRepository;
  readonly source: GitSource;
  readonly commit: string;
}

interface ArchiveTarget {
  readonly file: string;
  /** Empty, or a directory with a trailing slash. Only the first part of an archive has none. */
  readonly prefix: string;
}

/** Packs the build contexts of one commit, with their submodules. It checks out no file, and runs nothing of the commit. */
export class GitContexts {
  readonly #root: Checkout;
  readonly #context: GitContext;
  readonly #folder: string;
  #submoduleCount = 0;

  private constructor(root: Checkout, context: GitContext, folder: string) {
    this.#root = root;
    this.#context = context;
    this.#folder = folder;
  }

  /** Fetches a commit for the duration of `work`. */
  static use<T>(
    { source, commit }: Omit<Checkout, 'repository'>,
    context: GitContext,
    work: (contexts: GitContexts) => Promise<T>,
  ): Promise<T> {
    return withCheckout({ source, commit }, context, async (root) => {
      const folder = await mkdtemp(join(tmpdir(), context.prefix));
      try {
        return await work(new GitContexts(root, context, folder));
      } finally {
        await rm(folder, { recursive: true, force: true });
      }
    });
  }

  /** Returns the request of a build. It is valid until the next call. */
  async pack({ options, directory, dockerfilePath, contexts, secrets }: GitBuildPlan): Promise<BuildInput> {
    this.#submoduleCount = 0;
    const files: string[] = [];
    let totalBytes = 0;
    const archive = async (path: string): Promise<number> => {
      const file = join(this.#folder, String(files.length));
      files.push(file);
      await this.#archive(this.#root, path, { file, prefix: '' });
      const { size } = await stat(file);
      totalBytes += size;
      if (totalBytes > BUILD_UPLOAD_BYTES_MAX) {
        throw new SwarmError(
          'too_large',
          `the contexts are larger than ${formatBytes(BUILD_UPLOAD_BYTES_MAX)}`,
        );
      }
      return size;
    };
    const packed = { ...options, contexts: [...(options.contexts ?? [])], secrets: { ...options.secrets } };
    for (const context of contexts) {
      packed.contexts.push({ name: context.name, sizeBytes: await archive(context.directory) });
    }
    if (directory !== undefined) {
      await archive(directory);
    }
    for (const { id, path } of secrets) {
      packed.secrets[id] = Buffer.from(await this.#read(path)).toString('base64');
    }
    if (dockerfilePath !== undefined) {
      packed.dockerfileText = unwrap(decodeText(await this.#read(dockerfilePath), dockerfilePath));
    }
    return { options: packed, input: concatenate(files) };
  }

  async #read(path: string): Promise<Uint8Array> {
    const { repository, commit } = this.#root;
    const entry = (await repository.read(commit, [path])).get(path);
    if (entry?.type !== 'file') {
      throw new SwarmError('not_found', `the repository has no file ${path}`);
    }
    return requireContent(path, entry.data);
  }

  async #archive(checkout: Checkout, directory: string, { file, prefix }: ArchiveTarget): Promise<void> {
    const { repository, commit } = checkout;
    const submodules = await repository.submodules(commit);
    const outer = submodules.find(({ path }) => `${directory}/`.startsWith(`${path}/`));
    if (outer !== undefined) {
      await this.#archiveSubmodule(checkout, outer, directory.slice(outer.path.length + 1), { file, prefix });
      return;
    }
    const part = prefix === '' ? file : `${file}.part`;
    await repository.archive(commit, directory, { prefix, file: part });
    if (part !== file) {
      await runChecked('tar', ['--concatenate', `--file=${file}`, part], { signal: this.#context.signal });
    }
    const base = directory === '' ? '' : `${directory}/`;
    for (const inner of submodules.filter(({ path }) => path.startsWith(base))) {
      await this.#archiveSubmodule(checkout, inner, '', {
        file,
        prefix: `${prefix}${inner.path.slice(base.length)}/`,
      });
    }
  }

  /** Another server gets no credentials. Every server is subject to the address check. */
  async #archiveSubmodule(
    parent: Checkout,
    submodule: Submodule,
    directory: string,
    target: ArchiveTarget,
  ): Promise<void> {
    this.#submoduleCount += 1;
    if (this.#submoduleCount > SUBMODULES_MAX) {
      throw new SwarmError(
        'too_large',
        `the contexts of a build have more than ${String(SUBMODULES_MAX)} submodules`,
      );
    }
    const address = submoduleAddress(parent.source.address, submodule);
    const root = this.#root.source;
    const source = isSameServer(root.address, address)
      ? { ...root, address }
      : { address, checkAddress: root.checkAddress };
    let isFetched = false;
    await withCheckout({ source, commit: submodule.commit }, this.#context, (checkout) => {
      isFetched = true;
      return this.#archive(checkout, directory, target);
    }).catch((cause: unknown) => {
      const message = `failed to fetch the submodule ${submodule.path}: ${errorMessage(cause)}`;
      throw isFetched || !isSwarmError(cause) ? cause : new SwarmError(cause.code, message, { cause });
    });
  }
}

function withCheckout<T>(
  { source, commit }: Omit<Checkout, 'repository'>,
  context: GitContext,
  work: (checkout: Checkout) => Promise<T>,
): Promise<T> {
  return GitRepository.use(source, context, async (repository) => {
    await repository.fetch({ name: commit, commit }, { withFiles: true });
    return work({ repository, source, commit });
  });
}

async function* concatenate(files: readonly string[]): AsyncGenerator<Uint8Array> {
  for (const file of files) {
    yield* createReadStream(file) as AsyncIterable<Buffer>;
  }
}
