import { must, run } from '../lab/command.ts';
import { HOST_PROGRAM_PATHS, asPostgres, postgresBinaries } from '../lab/host-postgres.ts';
import type { Lab } from '../lab/lab.ts';
import { mustCall } from '../lab/local-api.ts';
import { SAMPLE_IMAGE } from '../lab/paths.ts';
import { waitUntil } from '../lab/processes.ts';

/** The size of pgbench's tables for each unit of its scale factor. */
const MB_PER_SCALE = 15.7;
/** The exit codes of pg_isready. */
const READINESS = ['ready', 'starting'] as const;

export const WAIT = { timeoutMs: 1_800_000, everyMs: 100 };

/** The host's PostgreSQL as a service with a volume of its name, and its clients outside the cluster. */
export class BenchDatabase {
  readonly name: string;
  readonly #lab: Lab;
  readonly #port: number;

  constructor(lab: Lab, name: string, port: number) {
    this.name = name;
    this.#lab = lab;
    this.#port = port;
  }

  async api<T>(method: string, path: string, body?: unknown): Promise<T> {
    return (await mustCall(this.#lab.host('h1').paths.apiSocket, {
      method,
      path: `/api/v1${path}`,
      body,
    })) as T;
  }

  /** Starts the server on h2, and fills it. */
  async create(megabytes: number): Promise<void> {
    await this.api('POST', '/services', this.#spec());
    await this.waitFor('ready');
    const scale = String(Math.ceil(megabytes / MB_PER_SCALE));
    await must(this.#client('pgbench', '--initialize', '--init-steps=dtGvp', '--scale', scale), WAIT);
    await this.checkpoint();
  }

  async setLabels(labels: Readonly<Record<string, string>>): Promise<void> {
    await this.api('PATCH', `/services/${this.name}`, { labels });
  }

  async scale(replicas: number): Promise<void> {
    await this.api('PATCH', `/services/${this.name}`, { mode: { replicas } });
  }

  async checkpoint(): Promise<void> {
    await must(this.#client('psql', '--command', 'checkpoint'), WAIT);
  }

  /** Returns the transactions per second; 0 if the server went away. */
  async pgbench(seconds: number, clients: number): Promise<number> {
    const options = ['--no-vacuum', '--client', String(clients), '--time', String(seconds)];
    const { stdout } = await run(this.#client('pgbench', ...options), { timeoutMs: (seconds + 10) * 1000 });
    return Number(/^tps = ([\d.]+)/m.exec(stdout)?.[1] ?? 0);
  }

  /** `starting` includes `ready`: the server responds, although it may still recover. */
  async waitFor(state: (typeof READINESS)[number]): Promise<void> {
    const hasReached = async (): Promise<boolean> =>
      (await run(this.#client('pg_isready', '--timeout', '1'))).exitCode <= READINESS.indexOf(state);
    await waitUntil(`${this.name} is ${state}`, hasReached, WAIT);
  }

  #client(program: string, ...args: readonly string[]): string[] {
    const server = ['--host', this.#lab.host('h1').paths.address, '--port', String(this.#port)];
    return this.#lab.client([
      'env',
      'PGUSER=postgres',
      'PGDATABASE=postgres',
      `${postgresBinaries()}/${program}`,
      ...server,
      ...args,
    ]);
  }

  #spec(): object {
    const server = [
      '[ -f /data/PG_VERSION ] || initdb -A trust -D /data',
      'echo host all all all trust >/data/pg_hba.conf',
      'exec postgres -D /data -k "" -c listen_addresses=0.0.0.0',
    ];
    const mounts = [
      ...HOST_PROGRAM_PATHS.map((path) => ({ type: 'bind', source: path, target: path, readOnly: true })),
      { type: 'volume', source: this.name, target: '/data' },
    ];
    return {
      name: this.name,
      mode: { type: 'replicated', replicas: 1 },
      endpoint: {
        ports: [{ protocol: 'tcp', publishMode: 'ingress', targetPort: 5432, publishedPort: this.#port }],
      },
      task: {
        container: {
          image: SAMPLE_IMAGE,
          command: ['sh', '-c', asPostgres(server.join('\n'))],
          mounts,
          stopSignal: 'SIGINT',
          stopGracePeriodNs: 120e9,
        },
        placement: { constraints: ['node.hostname != h1', 'node.hostname == h2'] },
      },
    };
  }
}
