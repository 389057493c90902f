import { machine } from 'node:os';
import { join } from 'node:path';

import { debianLayer, must, type LayerRecipe } from '@skep/lab';

import { runningContainers, type TaskContainer } from '../integration/cluster-view.ts';
import type { LabFixture } from '../integration/lab-fixture.ts';

const COMPOSE_FILE = join(import.meta.dirname, 'shop/compose.yaml');
export const TEMPLATE_IMAGES = join(import.meta.dirname, '../integration/templates/images');
const FETCH_PROGRAM = join(import.meta.dirname, '../../tools/fetch-program.ts');

const POSTGRES = '/usr/lib/postgresql/15';
export const PYTHON_MODULE = `cpython-311-${machine()}-linux-gnu.so`;

export const PROGRAMS: LayerRecipe = {
  packages: [
    ...[
      'redis-server',
      'redis-tools',
      'postgresql-15',
      'postgresql-client-15',
      'tzdata',
      'python3.11-minimal',
    ],
    ...[
      'gunicorn',
      'pkg-resources',
      'psycopg2',
      'redis',
      'async-timeout',
      'deprecated',
      'wrapt',
      'packaging',
    ].map((name) => `python3-${name}`),
  ],
  unusedLibraries: ['libllvm', 'libz3', 'libperl'],
  programs: [
    ...['postgres', 'initdb', 'psql', 'pg_isready'].map((name) => `${POSTGRES}/bin/${name}`),
    '/usr/bin/redis-server',
    '/usr/bin/python3.11',
    `/usr/lib/python3/dist-packages/psycopg2/_psycopg.${PYTHON_MODULE}`,
  ],
  files: [
    ...['plpgsql.so', 'dict_snowball.so'].map((name) => `${POSTGRES}/lib/${name}`),
    ...['/usr/share/postgresql', '/usr/share/zoneinfo/UTC', '/usr/lib/python3', '/usr/lib/python3.11'],
  ],
  excluded: ['15/man'],
};

/** The application under test: Traefik, a Python web application with a worker and a migration job, PostgreSQL and Redis. */
export class Shop {
  readonly #fixture: LabFixture;
  #traefik = '';
  #version = 0;

  constructor(fixture: LabFixture) {
    this.#fixture = fixture;
  }

  /** Builds the base images on h1. The other hosts get them from there. */
  async buildImages(): Promise<void> {
    this.#traefik = (await must([process.execPath, FETCH_PROGRAM, 'traefik'])).trim();
    await this.#fixture.dockerOk('h1', 'import', debianLayer(PROGRAMS), 'debian-programs');
    for (const stage of ['base', 'postgres', 'redis']) {
      await this.#fixture.swarmOk('h1', `build --tag shop-${stage} --target ${stage}`, TEMPLATE_IMAGES);
    }
  }

  /** Builds and deploys the next version. */
  async release(): Promise<void> {
    this.#version += 1;
    const command = `stack deploy shop -e VERSION=${String(this.#version)} -e DB_PASSWORD=only-for-this-test`;
    await this.#fixture.swarmOk('h1', command, '-e', `TRAEFIK=${this.#traefik}`, '-c', COMPOSE_FILE);
  }

  /** Returns a running container of a service. */
  async container(name: string): Promise<TaskContainer> {
    const found = (await runningContainers(this.#fixture.lab.hosts)).find(({ service }) => service === name);
    if (found === undefined) {
      throw new Error(`${name} has no running container`);
    }
    return found;
  }

  /** Returns the result of an SQL statement, one row per line. */
  async query(statement: string): Promise<string> {
    const { host, id } = await this.container('shop_db');
    return this.#fixture.dockerOk(host, `exec ${id} psql -U shop -Atc`, statement);
  }

  /** Returns the IDs of the orders in the database. */
  async storedOrders(): Promise<number[]> {
    const rows = await this.query('select id from orders');
    return (rows.match(/\d+/g) ?? []).map(Number);
  }
}
