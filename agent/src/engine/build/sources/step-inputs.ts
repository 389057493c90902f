import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { SwarmError } from '@skep/kernel';

import type { Input, Selection, Source } from '../../dockerfile/build-plan.ts';
import { cacheKey } from '../cache/cache-key.ts';
import type { SelectedFiles } from '../files/file-job.ts';
import { memoized, type Build } from '../session/build.ts';
import type { Snapshot } from '../session/snapshot.ts';
import type { OpenedContext } from './build-context.ts';
import { checkOut, download, type FetchedInput } from './remote-inputs.ts';

/** Provides the trees that inputs refer to. */
export interface Trees {
  readonly context: (name: string) => Promise<OpenedContext>;
  readonly snapshot: (source: Source) => Promise<Snapshot>;
}

export interface OpenedInput extends SelectedFiles {
  readonly kind: Input['kind'];
  /** The directories that make up `root`, for a writable overlay. */
  readonly lower: readonly string[];
}

type Tree = Pick<OpenedInput, 'root' | 'lower'>;

/** Opens and hashes the inputs of a build's steps, each at most once. */
export class StepInputs {
  readonly #build: Build;
  readonly #trees: Trees;
  readonly #opened = new Map<string, Promise<Tree>>();
  readonly #fetched = new Map<string, Promise<FetchedInput>>();
  readonly #keys = new Map<string, Promise<string>>();

  constructor(build: Build, trees: Trees) {
    this.#build = build;
    this.#trees = trees;
  }

  async open(input: Input): Promise<OpenedInput> {
    const { kind } = input;
    if (kind === 'files') {
      const tree = await memoized(this.#opened, cacheKey(input.source), () => this.#openTree(input.source));
      return { kind, ...tree, selection: input.selection };
    }
    const root = kind === 'heredoc' ? this.#writeHeredoc(input) : (await this.#fetch(input)).directory;
    const selection: Selection =
      kind === 'git'
        ? { path: '/', hasWildcards: false, exclude: input.exclude }
        : { path: `/${input.name}`, hasWildcards: false, exclude: [] };
    return { kind, root, lower: [root], selection };
  }

  /** Identifies the files of an input, wherever they come from. */
  contentKey(input: Input): Promise<string> {
    return memoized(this.#keys, cacheKey(input), async () => {
      if (this.#build.request.rejectsLfsPointers === true) {
        await this.#rejectLfsPointers(input);
      }
      switch (input.kind) {
        case 'heredoc':
          return cacheKey(input);
        case 'url':
          return cacheKey(input.name, input.checksum || (await this.#fetch(input)).digest);
        case 'git':
          return cacheKey(input.exclude, (await this.#fetch(input)).digest);
        case 'files':
          return this.#digest(input);
      }
    });
  }

  async #rejectLfsPointers(input: Input): Promise<void> {
    const { files, signal } = this.#build;
    const isFromGit = input.kind === 'git' || (input.kind === 'files' && input.source.kind === 'context');
    const path = isFromGit ? await files.run('findLfsPointer', await this.open(input), signal) : null;
    if (path !== null) {
      throw new SwarmError(
        'failed_precondition',
        `${path.slice(1)} is stored in Git LFS, which Git sync does not fetch; exclude the file with .dockerignore or COPY --exclude, commit it without LFS, or build the image in CI`,
      );
    }
  }

  async #digest(input: Extract<Input, { kind: 'files' }>): Promise<string> {
    const { files, signal } = this.#build;
    const { digests } = input.source.kind === 'context' ? await this.#trees.context(input.source.name) : {};
    const key = cacheKey(input.selection);
    const digest = digests?.get(key) ?? (await files.run('digest', await this.open(input), signal));
    digests?.set(key, digest);
    return digest;
  }

  async #openTree(source: Source): Promise<Tree> {
    const { workspace } = this.#build;
    if (source.kind === 'context') {
      const { directory: root } = await this.#trees.context(source.name);
      return { root, lower: [root] };
    }
    const lower = workspace.directoriesOf((await this.#trees.snapshot(source)).layers);
    return { root: workspace.mountReadOnly(lower), lower };
  }

  #fetch(input: Extract<Input, { kind: 'url' | 'git' }>): Promise<FetchedInput> {
    return memoized(this.#fetched, cacheKey(input), () =>
      input.kind === 'url' ? download(this.#build, input) : checkOut(this.#build, input),
    );
  }

  #writeHeredoc({ name, content }: Extract<Input, { kind: 'heredoc' }>): string {
    const directory = this.#build.workspace.newDirectory();
    writeFileSync(join(directory, name), content);
    chmodSync(join(directory, name), 0o644);
    return directory;
  }
}
