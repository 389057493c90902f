export const SERVE = 'python3.11 -m gunicorn --preload --workers=2 "django.core.wsgi:get_wsgi_application()"';
export const MIGRATE = 'python3.11 -m django migrate';
export const VERSION_LABEL = 'shop.version';

export type MigrationPattern = 'pre_start' | 'job';

/** How a release differs from a good one. In any value, `${REGISTRY}` and `${REGISTRY_HOST}` name the lab's registry. */
export interface Change {
  readonly pattern?: MigrationPattern;
  /** The operation of a new Django migration. */
  readonly migration?: string;
  /** A further instruction of the Dockerfile. */
  readonly instruction?: string;
  /** Keys of the service `web`, of its `deploy` section, and its service labels. */
  readonly web?: object;
  readonly deploy?: object;
  readonly labels?: object;
  /** Keys of the `pre_start` step or of the job. */
  readonly migrate?: object;
  /** Top-level definitions. */
  readonly volumes?: object;
  readonly secrets?: object;
  readonly configs?: object;
  readonly networks?: object;
  readonly order?: 'stop-first';
  readonly monitor?: string;
}

export interface Release extends Change {
  readonly pattern: MigrationPattern;
  readonly failureAction: 'pause' | 'rollback';
}

/** Returns the Compose file of a release. `web` has no health check and no update order, so the cluster's defaults apply. */
export function composeFile(release: Release, version: string, replicas: number): object {
  const { pattern, failureAction, order, monitor = '2s' } = release;
  const app = {
    image: '${REGISTRY}/shop/app',
    build: { context: '.', args: { BASE: '${REGISTRY}/shop/base' } },
    environment: { VERSION: version },
    secrets: ['db_password'],
    init: true,
  };
  const afterDatabase = { depends_on: { db: { condition: 'service_healthy' } } };
  const migrate = { command: MIGRATE, ...release.migrate };
  const job = {
    ...app,
    ...afterDatabase,
    ...migrate,
    deploy: { mode: 'replicated-job', restart_policy: { condition: 'none' } },
  };
  const web = {
    ...app,
    command: `${SERVE} --bind=:8000`,
    labels: { [VERSION_LABEL]: version },
    ...(pattern === 'job'
      ? { depends_on: { migrate: { condition: 'service_completed_successfully' } } }
      : { ...afterDatabase, pre_start: [migrate] }),
    ...release.web,
    deploy: {
      replicas,
      restart_policy: { condition: 'any', delay: '1s' },
      update_config: { failure_action: failureAction, order, monitor },
      labels: {
        'skep.domain': 'shop.test',
        'skep.domain.port': '8000',
        'skep.domain.certificate': 'internal',
        ...release.labels,
      },
      ...release.deploy,
    },
  };
  const db = {
    image: '${REGISTRY}/shop/postgres',
    environment: {
      POSTGRES_USER: 'shop',
      POSTGRES_DB: 'shop',
      POSTGRES_PASSWORD_FILE: '/run/secrets/db_password',
    },
    secrets: ['db_password'],
    volumes: ['pgdata:/var/lib/postgresql/data'],
    healthcheck: { test: 'pg_isready -q -h 127.0.0.1 -U shop', start_period: '60s', start_interval: '500ms' },
    // No fault targets this host.
    deploy: { placement: { constraints: ['node.hostname == h1'] } },
  };
  return {
    services: { db, web, ...(pattern === 'job' ? { migrate: job } : {}) },
    volumes: { pgdata: {}, ...release.volumes },
    secrets: { db_password: { environment: 'DB_PASSWORD' }, ...release.secrets },
    configs: release.configs,
    networks: release.networks,
  };
}
