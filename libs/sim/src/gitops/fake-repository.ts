import type { Repository } from '@skep/controlplane/gitops';
import { SwarmError } from '@skep/kernel';
import type { GitCommit } from '@skep/model';

const COMPOSE_FILE = 'compose.yaml';

/** Each has a separate build. */
export const BUILT_SERVICES = ['app', 'worker'] as const;

/** The commits of a fake repository are numbered from 0. */
export function commitOf(number: number): GitCommit {
  return { id: String(number).padStart(40, '0'), subject: `change ${String(number)}` };
}

/** A Git server with one branch and a linear history. Each commit changes the Compose file. */
export class FakeRepository {
  /** The commits whose build fails. */
  readonly broken = new Set<number>();
  readonly #hasBuilds: boolean;
  #head = 0;

  constructor(hasBuilds: boolean) {
    this.#hasBuilds = hasBuilds;
  }

  get head(): number {
    return this.#head;
  }

  push(): void {
    this.#head += 1;
  }

  /**
   * Opens a connection. `respond` delays or fails a response after the server has computed it. `lag` is the number of
   * recent commits that the connection does not see.
   */
  connect(respond: () => Promise<void>, lag: number): Repository {
    const currentHead = async (): Promise<GitCommit> => {
      const commit = commitOf(Math.max(0, this.#head - lag));
      await respond();
      return commit;
    };
    return {
      find: async (ref) => {
        const { id } = await currentHead();
        if (ref !== undefined) {
          throw new SwarmError('not_found', `the repository has no branch ${ref}`);
        }
        return { name: 'HEAD', commit: id };
      },
      fetch: currentHead,
      read: (commit, paths) => {
        // Without replicas, a deploy adds no tasks to the run.
        const common = `labels: { commit: '${commit}' }, deploy: { replicas: 0 }`;
        const services = this.#hasBuilds
          ? BUILT_SERVICES.map((name) => `${name}: { image: 'good:${name}', build: ./${name}, ${common} }`)
          : [`app: { image: 'good:1', ${common} }`];
        const data = new TextEncoder().encode(`services: { ${services.join(', ')} }\n`);
        const file = { type: 'file', size: data.length, data } as const;
        return Promise.resolve(new Map(paths.includes(COMPOSE_FILE) ? [[COMPOSE_FILE, file]] : []));
      },
      list: () => Promise.resolve(undefined),
      hostKeys: () => Promise.resolve(undefined),
    };
  }
}
