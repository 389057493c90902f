import { mkdir, mkdtemp, readFile, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { withDiskLimit } from '@skep/io/git-limits';
import { GitProxy, checkedAddresses, type AddressCheck } from '@skep/io/git-proxy';
import { SwarmError, closest, didYouMean, formatBytes, isSwarmError } from '@skep/kernel';
import type { GitCommit } from '@skep/model';

import type { GitAddress } from '../git-address.ts';
import type { GitCredentials } from '../git-credentials.ts';
import { findRef, isCommitId, refPatterns, type RemoteRef } from '../git-names.ts';
import { parseGitModules, type Submodule } from '../submodules.ts';
import { parseBatch, type GitEntry } from './cat-file.ts';
import {
  HOST_KEYS_FILE,
  SSH_KEY_FILE,
  gitEnvironment,
  repositoryFiles,
  type GitRoute,
} from './git-config.ts';
import {
  connectionErrorMessage,
  gitErrorField,
  gitErrorMessage,
  type GitErrorContext,
} from './git-errors.ts';
import { FILE_BYTES_MAX, runGit, type GitCall, type GitResult } from './git-process.ts';

const OUTPUT_BYTES_MAX = 1024 * 1024;
/** The total size of a stack's files, including git's headers. */
export const FILES_BYTES_MAX = 4 * 1024 * 1024;
/** Each fetch of missing files adds a pack. */
const DISK_BYTES_MAX = 2 * FILE_BYTES_MAX;
const SHA256_DIGITS = 64;
const FETCHED = 'refs/skep/fetched';
/** Fetches trees only. Blobs are fetched on demand. */
const FETCH = ['fetch', '--quiet', '--no-tags', '--filter=blob:none'];
const FETCH_MISSING = ['-c', 'fetch.negotiationAlgorithm=noop', ...FETCH, '--no-write-fetch-head'];

/** The most files listed for a directory. It exceeds the number that a stack may mount. */
const LISTED_MAX = 200;
const SUGGESTED_MAX = 5;

interface TreeFile {
  readonly mode: string;
  readonly id: string;
  readonly path: string;
}

/** A file in a listed directory. The path is empty if the listed path is a file. */
export interface ListedFile {
  readonly path: string;
  readonly size: number;
  readonly mode: number;
  /** Set on the last file of a listing that ends before the directory does. */
  readonly hasMore?: true;
}

type GitCallOptions = Partial<Pick<GitCall, 'input' | 'outputBytesMax'>>;

export interface GitSource {
  readonly address: GitAddress;
  readonly credentials?: GitCredentials | undefined;
  /** The name of the secret that holds the credentials. */
  readonly secret?: string | undefined;
  /** Lines of `known_hosts`. */
  readonly hostKeys?: string | undefined;
  /** See {@link GitErrorContext}. */
  readonly hostKeyRemedy?: string;
  /** Applied to every address that git connects to. Absent: git connects directly. */
  readonly checkAddress?: AddressCheck | undefined;
}

/** The manager that runs git, and the signal that aborts it. */
export interface GitContext {
  readonly hostname: string;
  /** The prefix of this manager's temporary directories. */
  readonly prefix: string;
  readonly signal: AbortSignal;
}

interface Workspace {
  readonly folder: string;
  readonly route: GitRoute;
  readonly proxy: GitProxy | undefined;
}

/** Reads a remote repository through a temporary shallow, partial, bare clone. Nothing in it is run or checked out. */
export class GitRepository {
  readonly #source: GitSource;
  readonly #context: GitContext;
  readonly #folder: string;
  readonly #env: Record<string, string>;
  readonly #proxy: GitProxy | undefined;
  /** False if the server does not support filters, and so has sent all blobs. */
  #isPartial = true;
  readonly #prefetched = new Set<string>();

  private constructor(source: GitSource, context: GitContext, { folder, route, proxy }: Workspace) {
    this.#proxy = proxy;
    this.#source = source;
    this.#context = context;
    this.#folder = folder;
    this.#env = gitEnvironment(folder, {
      credentials: source.credentials,
      hasHostKeys: source.hostKeys !== undefined,
      route,
    });
  }

  /**
   * Opens a repository for the duration of `work`. @throws SwarmError `failed_precondition` with the cause and a
   * remedy.
   */
  static async use<T>(
    source: GitSource,
    context: GitContext,
    work: (repository: GitRepository) => Promise<T>,
  ): Promise<T> {
    const folder = await mkdtemp(join(tmpdir(), context.prefix));
    let proxy: GitProxy | undefined;
    try {
      const { address, credentials, hostKeys, checkAddress } = source;
      if (checkAddress !== undefined && address.protocol !== 'ssh') {
        proxy = await GitProxy.start(checkAddress);
      }
      const route = proxy === undefined ? await sshRoute(source, context) : { proxy: proxy.url };
      const files = {
        ...repositoryFiles(source.address),
        ...(credentials?.type === 'key' ? { [SSH_KEY_FILE]: credentials.key } : {}),
        ...(hostKeys === undefined ? {} : { [HOST_KEYS_FILE]: hostKeys }),
      };
      await Promise.all(['objects', 'refs'].map((name) => mkdir(join(folder, name))));
      for (const [name, text] of Object.entries(files)) {
        await writeFile(join(folder, name), text, { mode: 0o600 });
      }
      const workspace = { folder, route, proxy };
      return await withDiskLimit(folder, DISK_BYTES_MAX, (exceeded) => {
        const signal = AbortSignal.any([context.signal, exceeded]);
        return work(new GitRepository(source, { ...context, signal }, workspace));
      });
    } finally {
      proxy?.close();
      await rm(folder, { recursive: true, force: true, maxRetries: 3 });
    }
  }

  /** Removes the temporary directories that a killed manager left behind. */
  static async removeStaleDirectories(prefix: string): Promise<void> {
    for (const name of await readdir(tmpdir())) {
      if (name.startsWith(prefix)) {
        await rm(join(tmpdir(), name), { recursive: true, force: true });
      }
    }
  }

  /** Resolves a branch or tag on the server. @throws SwarmError `not_found`. */
  async find(ref: string | undefined): Promise<RemoteRef> {
    if (ref !== undefined && isCommitId(ref)) {
      return { name: ref, commit: ref };
    }
    const { output } = await this.#run(['ls-remote', '--quiet', 'origin', ...refPatterns(ref)]);
    const found = findRef(output.toString('utf8'), ref);
    if (found === undefined) {
      const { host } = this.#source.address;
      throw new SwarmError(
        'not_found',
        ref === undefined
          ? `the repository at ${host} has no commits yet; push one`
          : `the repository at ${host} has no branch or tag ${ref}${await this.#refHint(ref)}`,
        { fields: [{ path: 'ref', code: 'not_found', message: 'does not exist' }] },
      );
    }
    return found;
  }

  /** Suggests the closest branches and tags, or else lists a few. */
  async #refHint(ref: string): Promise<string> {
    // A list that fails or is too long must not hide the missing ref.
    const listed = await this.#call(['ls-remote', '--quiet', '--refs', '--heads', '--tags', 'origin']).catch(
      () => undefined,
    );
    const lines = listed?.output.toString('utf8').matchAll(/\trefs\/(?:heads|tags)\/(.+)$/gm) ?? [];
    const names = [...new Set([...lines].map(([, name = '']) => name))].slice(0, LISTED_MAX);
    const suggestion = didYouMean(closest(ref, names).slice(0, SUGGESTED_MAX));
    if (suggestion !== undefined) {
      return `; ${suggestion}`;
    }
    const others =
      names.slice(0, SUGGESTED_MAX).join(', ') + (names.length > SUGGESTED_MAX ? ' and more' : '');
    return ` (for a commit, use the full hash)${names.length === 0 ? '' : `; it has ${others}`}`;
  }

  /** Returns the commit of each branch. */
  async branches(): Promise<Map<string, string>> {
    const { output } = await this.#run(['ls-remote', '--quiet', '--heads', 'origin']);
    const lines = output.toString('utf8').matchAll(/^(\w+)\trefs\/heads\/(.+)$/gm);
    return new Map([...lines].map(([, commit = '', name = '']) => [name, commit]));
  }

  /** Fetches a ref, which may point to a newer commit by now. `withFiles` fetches all of its files at once. */
  async fetch(
    { name, commit }: RemoteRef,
    { withFiles = false }: { readonly withFiles?: boolean } = {},
  ): Promise<GitCommit> {
    if (commit.length === SHA256_DIGITS) {
      // Both sides must use the same object format.
      const { config = '' } = repositoryFiles(this.#source.address, 'sha256');
      await writeFile(join(this.#folder, 'config'), config);
    }
    const { stderr } = await this.#run([
      ...FETCH,
      ...(withFiles ? ['--no-filter'] : []),
      '--depth=1',
      'origin',
      `+${name}:${FETCHED}`,
    ]);
    this.#isPartial = !withFiles && !stderr.includes('filtering not recognized');
    const log = await this.#run(['log', '-1', '--format=%H%n%s', FETCHED]);
    const [id = '', subject = ''] = log.output.toString('utf8').split('\n');
    return { id, subject: subject.slice(0, 200) };
  }

  /** Reads files and directories of a commit by path. It follows symbolic links within the repository. */
  async read(commit: string, paths: readonly string[]): Promise<Map<string, GitEntry>> {
    if (paths.length === 0) {
      return new Map();
    }
    await this.#prefetch(await this.#tree(['-z', commit, '--', ...paths]));
    const { output } = await this.#run(['cat-file', '--batch', '--follow-symlinks'], {
      input: batchInput(commit, paths),
      outputBytesMax: FILES_BYTES_MAX,
    }).catch(async (error: unknown) => {
      throw isSwarmError(error, 'too_large') ? await this.#tooLarge(commit, paths) : error;
    });
    return parseBatch(output, paths);
  }

  /** The error for files that exceed the limit together. It names the largest one. */
  async #tooLarge(commit: string, paths: readonly string[]): Promise<SwarmError> {
    const [{ path, size } = { path: '', size: 0 }] = [...(await this.#sizes(commit, paths))]
      .flatMap(([name, entry]) => (entry.type === 'file' ? [{ path: name, size: entry.size }] : []))
      .sort((a, b) => b.size - a.size);
    return new SwarmError(
      'too_large',
      `the files of a stack are limited to ${formatBytes(FILES_BYTES_MAX)} in total, and ${path} is ${formatBytes(size)}; put large files in an image or a volume`,
    );
  }

  /** Lists the file at a path, or the files below it. Returns undefined if there are none. */
  async list(commit: string, path: string): Promise<ListedFile[] | undefined> {
    const all = await this.#filesBelow(commit, path);
    const files = all.slice(0, LISTED_MAX);
    if (files.length === 0) {
      return undefined;
    }
    await this.#prefetch(files);
    const entries = await this.#sizes(
      commit,
      files.map((file) => file.path),
    );
    const listed = files.flatMap((file): ListedFile[] => {
      const entry = entries.get(file.path);
      const inner = file.path === path ? '' : file.path.slice(path === '' ? 0 : path.length + 1);
      const mode = file.mode === '100755' ? 0o755 : 0o644;
      return entry?.type === 'file' ? [{ path: inner, size: entry.size, mode }] : [];
    });
    const last = listed.at(-1);
    return all.length > LISTED_MAX && last !== undefined
      ? listed.with(-1, { ...last, hasMore: true })
      : listed;
  }

  /** Lists the paths of all files below a directory, without fetching them. */
  async paths(commit: string, directory: string): Promise<string[]> {
    return (await this.#filesBelow(commit, directory)).map(({ path }) => path);
  }

  /** Like {@link read}, but without the data, and so without a size limit. */
  async stat(commit: string, paths: readonly string[]): Promise<Map<string, GitEntry>> {
    if (paths.length === 0) {
      return new Map();
    }
    await this.#prefetch(await this.#tree(['-z', commit, '--', ...paths]));
    return this.#sizes(commit, paths);
  }

  async #sizes(commit: string, paths: readonly string[]): Promise<Map<string, GitEntry>> {
    const { output } = await this.#run(['cat-file', '--batch-check', '--follow-symlinks'], {
      input: batchInput(commit, paths),
    });
    return parseBatch(output, paths, { hasData: false });
  }

  #filesBelow(commit: string, path: string): Promise<TreeFile[]> {
    return this.#tree(['-r', '-z', commit, ...(path === '' ? [] : ['--', path])]);
  }

  /** Lists the submodules of a commit. Like `git submodule update`, it needs their entries in `.gitmodules`. */
  async submodules(commit: string): Promise<Submodule[]> {
    const config = ['config', '--no-includes', '--blob', `${commit}:.gitmodules`, '--null', '--list'];
    const urls = parseGitModules((await this.#call(config)).output.toString('utf8'));
    const links = urls.size === 0 ? [] : await this.#tree(['-z', commit, '--', ...urls.keys()], 'commit');
    return links.flatMap(({ id, path }) => {
      const url = urls.get(path);
      return url === undefined ? [] : [{ path, url, commit: id }];
    });
  }

  /**
   * Writes a directory of a commit to the tar archive `file`, below `prefix`. The archive has the files of a checkout.
   * @throws SwarmError `not_found`, or `too_large`.
   */
  async archive(
    commit: string,
    directory: string,
    { prefix, file }: { readonly prefix: string; readonly file: string },
  ): Promise<void> {
    const tree = `${commit}:${directory}`;
    if ((await this.#call(['cat-file', '-t', tree])).output.toString().trim() !== 'tree') {
      throw new SwarmError(
        'not_found',
        `the repository ${this.#source.address.url} has no directory ${directory}`,
      );
    }
    await mkdir(join(this.#folder, 'info'), { recursive: true });
    await writeFile(join(this.#folder, 'info/attributes'), '* -export-ignore -export-subst\n');
    const args = [
      '-c',
      'tar.umask=0022',
      'archive',
      '--format=tar',
      `--prefix=${prefix}`,
      `--output=${file}`,
      tree,
    ];
    await this.#run(args).catch(async (error: unknown) => {
      const { size } = await stat(file).catch(() => ({ size: 0 }));
      const message = `the files of a build context are limited to ${formatBytes(FILE_BYTES_MAX)} per repository; use a smaller directory as the context`;
      throw size >= FILE_BYTES_MAX ? new SwarmError('too_large', message) : error;
    });
  }

  async #tree(args: readonly string[], type: 'blob' | 'commit' = 'blob'): Promise<TreeFile[]> {
    const { output } = await this.#run(['ls-tree', ...args], { outputBytesMax: FILES_BYTES_MAX });
    return output
      .toString('utf8')
      .split('\0')
      .flatMap((line) => {
        const [, mode = '', found, id = '', path = ''] = /^(\d+) (\w+) ([0-9a-f]+)\t(.*)$/s.exec(line) ?? [];
        return found === type ? [{ mode, id, path }] : [];
      });
  }

  /** Fetches blobs in one request, like git's lazy fetch. If that fails, git fetches them one by one on access. */
  async #prefetch(files: readonly TreeFile[]): Promise<void> {
    const ids = new Set(files.map(({ id }) => id).filter((id) => !this.#prefetched.has(id)));
    if (this.#isPartial && ids.size > 0) {
      ids.forEach((id) => this.#prefetched.add(id));
      await this.#call([...FETCH_MISSING, 'origin', ...ids]);
    }
  }

  /** Returns the host keys of the SSH server, which later connections must match. */
  async hostKeys(): Promise<string | undefined> {
    const text = await readFile(join(this.#folder, HOST_KEYS_FILE), 'utf8').catch(() => '');
    return text === '' ? undefined : text;
  }

  async #run(args: readonly string[], options?: GitCallOptions): Promise<GitResult> {
    const result = await this.#call(args, options);
    if (!result.isOk) {
      const failure = this.#proxy?.failure;
      if (failure instanceof Error) {
        throw failure;
      }
      const errorContext = errorContextOf(this.#source, this.#context);
      const message =
        failure === undefined
          ? gitErrorMessage(result.stderr, errorContext)
          : connectionErrorMessage(failure, errorContext);
      throw gitError(message, failure === undefined ? gitErrorField(result.stderr, errorContext) : 'address');
    }
    return result;
  }

  #call(args: readonly string[], options: GitCallOptions = {}): Promise<GitResult> {
    const { signal } = this.#context;
    return runGit({ args, env: this.#env, outputBytesMax: OUTPUT_BYTES_MAX, signal, ...options });
  }
}

function gitError(message: string, path: string | undefined): SwarmError {
  const fields = path === undefined ? [] : [{ path, code: 'invalid', message }];
  return new SwarmError('failed_precondition', message, { fields });
}

function batchInput(commit: string, paths: readonly string[]): string {
  return paths.map((path) => `${commit}:${path}\n`).join('');
}

function errorContextOf(
  { address, secret, credentials, hostKeyRemedy }: GitSource,
  { hostname }: GitContext,
): GitErrorContext {
  const isUserGuessed = credentials?.type === 'password' && credentials.isUserGuessed;
  return { address, secret, hostname, isUserGuessed, hostKeyRemedy };
}

/** Resolves and checks an SSH server here, so that ssh connects to the address that was checked. */
async function sshRoute(source: GitSource, context: GitContext): Promise<GitRoute> {
  if (source.checkAddress === undefined) {
    return {};
  }
  // The name becomes part of a shell command, hence the strict form.
  const [, name, port = '22'] =
    /^([\w.-]+|\[[\da-f:.]+\])(?::(\d+))?$/.exec(source.address.host.toLowerCase()) ?? [];
  const [address] = name === undefined ? [] : await checkedAddresses(name, source.checkAddress);
  if (name === undefined || address === undefined) {
    throw gitError(connectionErrorMessage('resolve', errorContextOf(source, context)), 'address');
  }
  const bare = name.replace(/^\[|\]$/g, '');
  return { ssh: { address, keyName: port === '22' ? bare : `[${bare}]:${port}` } };
}
