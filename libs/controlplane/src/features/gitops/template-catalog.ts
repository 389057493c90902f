import type { TemplateRepositoryView } from '@skep/contract';
import { SwarmError, isDeepEqual, defined, errorMessage, unwrap } from '@skep/kernel';
import type { GitCommit, TemplateRepository } from '@skep/model';

import type { ControllerPorts } from '../../consensus/leadership/controller.ts';
import type { ComposeReader } from '../stacks/compose-reader.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import { FetchTimeout } from './fetch-timeout.ts';
import { withGitSource, type GitAccessPorts } from './git-access.ts';
import { parseGitAddress } from './git-address.ts';
import { checkPath } from './git-names.ts';
import type { GitRepository, GitSource } from './git/git-repository.ts';
import type { Repository } from './gitops-ports.ts';
import { parseTemplateFiles, readTemplateFiles, type TemplateList } from './template-files.ts';

/** How long the result of a fetch is reused, including a failure. */
const CACHE_MS = 60_000;
/** A follower that forwarded the request gives up after 30 s. */
const FETCH_TIMEOUT_MS = 20_000;
/** How long a list waits for a fetch if it has an earlier result. */
const STALE_WAIT_MS = 3000;

const HOST_KEY_REMEDY = 'remove the template repository and add it again';

type TemplateGit = Pick<GitRepository, 'paths' | 'stat'> & Repository;

export interface TemplateCatalogPorts<C extends Requester> extends GitAccessPorts<C>, ControllerPorts {
  readonly compose: Pick<ComposeReader, 'template'>;
  withRepository<T>(
    source: GitSource,
    signal: AbortSignal,
    work: (repository: TemplateGit) => Promise<T>,
  ): Promise<T>;
}

interface Snapshot extends TemplateList {
  readonly commit: GitCommit;
  readonly fetchedAtMs: number;
}

interface CacheEntry {
  readonly repository: TemplateRepository;
  /** The last successful fetch. */
  snapshot?: Snapshot;
  error?: string | undefined;
  /** When the last fetch ended, in monotonic time. */
  checkedAtMs?: number;
  fetching?: Promise<void> | undefined;
}

/** In-memory cache of the templates in Git repositories. It fetches on demand, and once for concurrent requests. */
export class TemplateCatalog<C extends Requester> {
  readonly #ports: TemplateCatalogPorts<C>;
  readonly #entries = new Map<string, CacheEntry>();
  readonly #stopped = new AbortController();

  constructor(ports: TemplateCatalogPorts<C>) {
    this.#ports = ports;
  }

  /** Aborts the running fetches. */
  close(): void {
    this.#stopped.abort(new SwarmError('unavailable', 'the manager is stopping'));
  }

  /** Returns a repository's templates, and fetches them if the cache has expired. */
  async get(repository: TemplateRepository, caller: C): Promise<TemplateRepositoryView> {
    const { clock, timers } = this.#ports;
    const entry = this.#entryOf(repository);
    if (entry.checkedAtMs === undefined) {
      await this.#update(entry, caller);
    } else if (clock.monotonicMs() - entry.checkedAtMs >= CACHE_MS) {
      await new Promise<void>((resolve) => {
        const cancel = timers.after(STALE_WAIT_MS, resolve);
        void this.#update(entry, caller).then(cancel).then(resolve);
      });
    }
    return toView(entry);
  }

  async refresh(repository: TemplateRepository, caller: C): Promise<TemplateRepositoryView> {
    const entry = this.#entryOf(repository);
    // A running fetch may have started before the push that the caller wants to see.
    await entry.fetching;
    await this.#update(entry, caller);
    return toView(entry);
  }

  /**
   * Fetches a new repository, and passes it to `store` with the host keys of its server.
   * @throws SwarmError if the fetch fails or finds no template.
   */
  async add(
    requested: TemplateRepository,
    caller: C,
    store: (repository: TemplateRepository) => Promise<{ readonly rev: number }>,
  ): Promise<{ rev: number; item: TemplateRepositoryView }> {
    const { snapshot, hostKeys } = await this.#fetch({ repository: requested }, caller, false);
    if (snapshot.templates.length === 0) {
      throw noTemplates(requested, snapshot);
    }
    const repository = defined<TemplateRepository>({ ...requested, hostKeys });
    const { rev } = await store(repository);
    const entry = { repository, snapshot, checkedAtMs: this.#ports.clock.monotonicMs() };
    this.#entries.set(repository.name, entry);
    return { rev, item: toView(entry) };
  }

  forget(name: string): void {
    this.#entries.delete(name);
  }

  /** Another leader may have replaced the repository since it was cached. */
  #entryOf(repository: TemplateRepository): CacheEntry {
    const cached = this.#entries.get(repository.name);
    const entry =
      cached !== undefined && isDeepEqual(cached.repository, repository) ? cached : { repository };
    this.#entries.set(repository.name, entry);
    return entry;
  }

  /** Never rejects: a failure is recorded in the entry. */
  #update(entry: CacheEntry, caller: C): Promise<void> {
    entry.fetching ??= this.#fetch(entry, caller, true)
      .then(
        ({ snapshot }) => ({ snapshot, error: undefined }),
        (error: unknown) => ({ error: errorMessage(error) }),
      )
      .then((outcome) => {
        Object.assign(entry, outcome, { checkedAtMs: this.#ports.clock.monotonicMs(), fetching: undefined });
      });
    return entry.fetching;
  }

  async #fetch(
    { repository, snapshot: previous }: CacheEntry,
    caller: C,
    isRoutine: boolean,
  ): Promise<{ snapshot: Snapshot; hostKeys?: string | undefined }> {
    const { name, ref, owner } = repository;
    const directory = unwrap(checkPath(repository.path ?? '', 'deploy/templates'));
    const purpose = `read template repository ${name}`;
    const request = { location: repository, caller, owner, purpose, isRoutine: () => isRoutine };
    const fetched = await withGitSource(this.#ports, request, (source) =>
      this.#open(source, async (git) => {
        const found = await git.find(ref);
        if (found.commit === previous?.commit.id) {
          return { unchanged: previous };
        }
        const commit = await git.fetch(found);
        const files = await readTemplateFiles(
          {
            paths: (path) => git.paths(commit.id, path),
            stat: (paths) => git.stat(commit.id, paths),
            read: (paths) => git.read(commit.id, paths),
          },
          directory,
        );
        return { commit, files, hostKeys: await git.hostKeys() };
      }),
    );
    const fetchedAtMs = this.#ports.clock.nowMs();
    if (fetched.unchanged !== undefined) {
      return { snapshot: { ...fetched.unchanged, fetchedAtMs } };
    }
    const list = await parseTemplateFiles(fetched.files, (template, text) =>
      this.#ports.compose.template(`${name}/${template}`, text),
    );
    return { snapshot: { ...list, commit: fetched.commit, fetchedAtMs }, hostKeys: fetched.hostKeys };
  }

  async #open<T>(source: GitSource, work: (git: TemplateGit) => Promise<T>): Promise<T> {
    const timeout = new FetchTimeout(this.#ports, FETCH_TIMEOUT_MS, source.address.host);
    const signal = AbortSignal.any([this.#stopped.signal, timeout.signal]);
    try {
      return await this.#ports.withRepository({ ...source, hostKeyRemedy: HOST_KEY_REMEDY }, signal, work);
    } finally {
      timeout.stop();
    }
  }
}

function noTemplates({ path }: TemplateRepository, { problems }: TemplateList): SwarmError {
  const where = path === undefined ? 'at its root' : `in ${path}`;
  const reasons = problems.slice(0, 3).map(({ file, message }) => `\n${file}: ${message}`);
  const message =
    problems.length === 0
      ? `the repository has no templates ${where}; set the path to a directory with files named NAME.yaml or NAME/compose.yaml`
      : `the repository has no valid template ${where}:${reasons.join('')}`;
  return new SwarmError('failed_precondition', message);
}

function toView({ repository, snapshot, error }: CacheEntry): TemplateRepositoryView {
  const { name, address, ref, path, secret } = repository;
  // This form has no HTTP user name, which some servers accept as a token.
  const { url } = unwrap(parseGitAddress(address));
  return defined({ name, url, ref, path, secret, error, templates: [], problems: [], ...snapshot });
}
