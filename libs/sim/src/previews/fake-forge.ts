import type { CommitStatus, Forge, PullRequest } from '@skep/controlplane/forge';
import type { Repository } from '@skep/controlplane/gitops';
import { SwarmError } from '@skep/kernel';
import { Violation } from '@skep/orchestrator/checkers';

import { commitOf } from '../gitops/fake-repository.ts';
import type { ManagerParts } from '../swarm/manager-extension.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import { NO_REPAIR_LABEL } from '../swarm/workload.ts';

export const SOURCE = 'shop';
export const SOURCE_VOLUME = 'shop_data';
export const SOURCE_COMMIT = commitOf(0);
export const OUTAGE_MESSAGE = 'the git server closed the connection';

/** A pull request, or a branch without one. */
export interface Head {
  readonly number: number | undefined;
  readonly branch: string;
  readonly isFork: boolean;
  readonly comments: string[];
  commit: string;
  isOpen: boolean;
  wasClosed: boolean;
}

export interface Commit {
  readonly head: Head;
  readonly defect: 'build' | 'start' | undefined;
  status?: CommitStatus['state'];
}

export interface ForgeObserver {
  onFetch(commit: string): void;
  onStatus(commit: string, status: CommitStatus): void;
}

/** One client of the server. */
interface Access {
  readonly manager: ManagerParts;
  readonly signal: AbortSignal;
}

/** A Git server with an API. While faults are injected, it is slow, has outages, limits the rate, loses responses and sends short lists. */
export class FakeForge {
  readonly heads: Head[] = [];
  readonly commits = new Map<string, Commit>();
  failureCount = 0;
  readonly #context: ExtensionContext;
  readonly #observer: ForgeObserver;
  #outage = { endMs: 0, isRateLimit: false };

  constructor(context: ExtensionContext, observer: ForgeObserver) {
    this.#context = context;
    this.#observer = observer;
  }

  add(kind: 'request' | 'fork' | 'branch'): Head {
    const count = this.heads.length + 1;
    const head = {
      number: kind === 'branch' ? undefined : count,
      branch: `${kind}/${String(count)}`,
      isFork: kind === 'fork',
      comments: [],
      commit: '',
      isOpen: true,
      wasClosed: false,
    };
    this.heads.push(head);
    return head;
  }

  push(head: Head, defect?: Commit['defect']): void {
    head.commit = commitOf(this.commits.size + 1).id;
    this.commits.set(head.commit, { head, defect });
  }

  startOutage(): void {
    const { world, random } = this.#context;
    this.#outage = { endMs: world.queue.nowMs + random.nextInt(12_000), isRateLimit: random.chance(0.4) };
  }

  open(access: Access): Forge {
    const { plant } = this.#context;
    return {
      verify: () => Promise.resolve(),
      listPullRequests: () =>
        this.#call(access, 'api', () => this.#listed().flatMap((head) => this.#requestOf(head))),
      stateOfRequest: (number) =>
        this.#call(access, 'api', () =>
          this.heads[number - 1]?.isOpen === true && plant !== 'trustShortList' ? 'open' : 'closed',
        ),
      setStatus: (id, status) => this.#call(access, 'api', () => this.#setStatus(id, status)),
      // As in the real client, the search and the write are separate requests.
      upsertComment: async (number, { body, id }) => {
        const { comments = [] } = this.heads[number - 1] ?? {};
        const exists =
          id !== undefined ||
          (plant !== 'skipCommentSearch' && (await this.#call(access, 'api', () => comments.length > 0)));
        await this.#call(access, 'api', () => {
          comments[exists ? 0 : comments.length] = body;
          if (comments.length > 1) {
            throw new Violation('anytime_oneCommentPerRequest', `request ${String(number)} has two comments`);
          }
        });
        return String(number);
      },
    };
  }

  /** While faults are injected, some lists are short or empty. */
  #listed(): Head[] {
    const { world, random } = this.#context;
    return world.isSafetyPhase && random.chance(0.15) ? this.heads.slice(0, random.nextInt(3)) : this.heads;
  }

  #requestOf({ number, branch, commit, isOpen, isFork }: Head): PullRequest | [] {
    const fixed = {
      title: '',
      author: '',
      url: '',
      baseBranch: 'main',
      ref: '',
      isBot: false,
      isDraft: false,
    };
    return number === undefined || !isOpen
      ? []
      : { ...fixed, number, branch, sha: commit, isFork: isFork && this.#context.plant !== 'hideFork' };
  }

  #setStatus(id: string, status: CommitStatus): void {
    const { plant } = this.#context;
    const commit = this.commits.get(id);
    if (commit !== undefined && !(plant === 'dropFinalStatus' && status.state !== 'pending')) {
      commit.status = plant === 'reportSuccessEarly' ? 'success' : status.state;
      this.#observer.onStatus(id, { ...status, state: commit.status });
    }
  }

  branches(access: Access): Promise<ReadonlyMap<string, string>> {
    const listed = (): Head[] => this.#listed().filter(({ isOpen, isFork }) => isOpen && !isFork);
    return this.#call(access, 'git', () => new Map(listed().map(({ branch, commit }) => [branch, commit])));
  }

  fetch(access: Access, commit: string): Promise<void> {
    return this.#call(access, 'git', () => this.#observer.onFetch(commit));
  }

  connect(access: Access): Repository {
    return {
      find: async (ref = '') => {
        const head = this.heads.find(({ branch }) => ref === `refs/heads/${branch}`);
        if (head !== undefined && !(await this.#call(access, 'git', () => head.isOpen))) {
          throw new SwarmError('not_found', `the repository has no branch ${ref}`);
        }
        return { name: ref, commit: ref };
      },
      fetch: ({ commit }) => this.fetch(access, commit).then(() => commitOf(Number(commit))),
      read: (commit, paths) => {
        const data = new TextEncoder().encode(composeFileOf(commit, this.commits.get(commit)?.defect));
        return Promise.resolve(
          new Map(paths.map((path) => [path, { type: 'file', size: data.length, data }])),
        );
      },
      list: () => Promise.resolve(undefined),
      hostKeys: () => Promise.resolve(undefined),
    };
  }

  /** One round trip. A request takes effect at once, and only its response is delayed. */
  async #call<T>({ manager, signal }: Access, protocol: 'api' | 'git', effect: () => T): Promise<T> {
    const { world, random } = this.#context;
    const chance = (share: number): boolean => world.isSafetyPhase && random.chance(share);
    const { endMs, isRateLimit } = this.#outage;
    const leftMs =
      world.isSafetyPhase && !(isRateLimit && protocol === 'git') ? endMs - world.queue.nowMs : 0;
    const results: T[] = [];
    signal.throwIfAborted();
    if (leftMs <= 0) {
      world.check(() => results.push(effect()));
    }
    await delay(this.#context, manager);
    signal.throwIfAborted();
    if (results.length > 0 && !chance(protocol === 'api' ? 0.08 : 0.01)) {
      return results[0] as T;
    }
    this.failureCount += 1;
    const details = { retryAtMs: manager.ports.clock.nowMs() + leftMs };
    throw leftMs > 0 && isRateLimit
      ? new SwarmError('resource_exhausted', 'the rate limit is exceeded', { details })
      : new SwarmError(protocol === 'api' ? 'unavailable' : 'failed_precondition', OUTAGE_MESSAGE);
  }
}

/** The latency of one step. Some steps are slow enough for a failover or a user's change to interrupt them. */
export function delay({ world, random }: ExtensionContext, { process }: ManagerParts): Promise<void> {
  const isSlow = world.isSafetyPhase && random.chance(0.1);
  return new Promise((resolve) => process.post(1 + random.nextInt(isSlow ? 3_000 : 50), resolve));
}

/** Each file names the volume and the domain of production. */
function composeFileOf(commit: string, defect: Commit['defect']): string {
  const service = (labels: object): object => ({
    labels: { commit },
    deploy: {
      labels: { [NO_REPAIR_LABEL]: '', ...labels },
      restart_policy: { delay: '1s' },
      update_config: { monitor: '1s', failure_action: 'continue' },
    },
  });
  const image = defect === 'start' ? { image: 'nostart:1' } : { image: 'good:app', build: './app' };
  return JSON.stringify({
    services: {
      app: { ...service({ 'skep.domain': 'shop.example.com', 'skep.domain.port': '80' }), ...image },
      db: { ...service({}), image: 'good:1', volumes: ['data:/data'] },
    },
    volumes: { data: { name: SOURCE_VOLUME } },
  });
}
