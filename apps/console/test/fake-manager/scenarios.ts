import type { Client } from '@skep/contract';
import type { ServiceSpec } from '@skep/model';
import { STACK_LABEL } from '@skep/orchestrator/features/stacks/stack';

import { seedBackups, seedFailedBackups } from './backups.ts';
import type { World, WorldOptions } from './world.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

/** The simulated cluster and the API clients that a scenario uses. */
export interface ScenarioContext {
  readonly world: World;
  readonly admin: Client;
  readonly viewer: Client;
}

export interface Scenario extends Pick<WorldOptions, 'managers' | 'workers'> {
  /** How long ago the scenario starts. */
  readonly ageMs: number;
  /** Whether the manager has a usage history. */
  readonly hasPast?: boolean;
  readonly run: (context: ScenarioContext) => Promise<void>;
}

const COMMON = `x-common: &common
  environment: [TZ=Europe/Paris, LOG_LEVEL=info]
x-deploy: &deploy
  update_config: { parallelism: 2, order: start-first, delay: 2s }
  resources:
    reservations: { cpus: "0.25", memory: 192M }
    limits: { memory: 512M }
`;

const SHOP = `# The shop: web in front, api and workers behind.
${COMMON}services:
  web:
    <<: *common
    image: registry.example.net/shop/web:8.2.1
    ports: ["443:8080"]
    deploy: { <<: *deploy, replicas: 6 }
  api:
    <<: *common
    image: registry.example.net/shop/api:2.4.1
    ports: ["8443:8080"]
    deploy: { <<: *deploy, replicas: 9 }
  worker:
    <<: *common
    image: registry.example.net/shop/worker:2.4.1
    deploy: { <<: *deploy, replicas: 4 }
  cache:
    image: valkey/valkey:9.0-alpine
`;

const INFRA = `${COMMON}services:
  proxy:
    <<: *common
    image: traefik:v3.6
    ports: ["80:8080"]
    deploy: { <<: *deploy, mode: global }
  metrics:
    <<: *common
    image: prom/prometheus:v3.7.1
    ports: ["9090:8080"]
    deploy: { <<: *deploy }
`;

async function deploy(admin: Client, stack: string, source: string): Promise<void> {
  await admin.call('deployStack', { params: { stack }, body: { source } });
}

async function createService(
  admin: Client,
  name: string,
  { image, replicas = 1, constraints }: { image: string; replicas?: number; constraints?: string[] },
): Promise<void> {
  const placement = constraints === undefined ? {} : { placement: { constraints } };
  await admin.call('createService', {
    body: {
      name,
      task: { container: { image, env: ['TZ=Europe/Paris', 'LOG_LEVEL=info'] }, ...placement },
      mode: { type: 'replicated', replicas },
    },
  });
}

/** Expects a request to be denied, to create an audit log entry. */
async function expectDenied(attempt: Promise<unknown>): Promise<void> {
  await attempt.then(
    () => {
      throw new Error('this was to be refused');
    },
    () => undefined,
  );
}

async function seedHealthyCluster({ world, admin, viewer }: ScenarioContext): Promise<void> {
  for (const name of ['shop_db_password', 'shop_stripe_key', 'tls_example_net']) {
    await admin.call('createSecret', { body: { name, data: btoa(name) } });
  }
  await admin.call('createConfig', {
    body: { name: 'infra_prometheus_yml', data: btoa('scrape_configs:\n  - job_name: skep\n') },
  });
  const credentials = { username: 'ci', password: 'ci' };
  await admin.call('createRegistryLogin', { body: { registry: 'registry.example.net', credentials } });
  await admin.call('createRegistryLogin', {
    body: { registry: '123456789012.dkr.ecr.eu-west-1.amazonaws.com', helper: 'ecr-login' },
  });
  seedBackups(world);
  world.pass(2 * HOUR_MS);
  await deploy(admin, 'infra', INFRA);
  world.pass(HOUR_MS);
  await deploy(admin, 'shop', SHOP);
  await createService(admin, 'clock', { image: 'busybox:1.37' });
  await createService(admin, 'mailer', { image: 'registry.example.net/tools/mailer:1.0.14', replicas: 2 });
  world.pass(HOUR_MS);
  await expectDenied(viewer.call('removeService', { params: { service: 'mailer' } }));
}

async function addFailures({ world, admin }: ScenarioContext): Promise<void> {
  await createService(admin, 'shop_search', { image: 'crash/search:0.9', replicas: 3 });
  await createService(admin, 'tick', { image: 'brief/tick:1' });
  await createService(admin, 'reports', { image: 'missing/reports:2025', replicas: 2 });
  await createService(admin, 'ledger', { image: 'registry.example.org/private/ledger:3' });
  seedFailedBackups(world);
  await createService(admin, 'gpu_trainer', {
    image: 'registry.example.net/ml/train:4',
    replicas: 2,
    constraints: ['node.labels.gpu==impossible'],
  });
  await world.loseNode('worker-4');
  // Long enough for crashing tasks to exit three times.
  world.pass(40_000);
  await deploy(admin, 'shop', SHOP.replace('shop/api:2.4.1', 'shop/api:2.5.0'));
  world.pass(500);
}

/** Adds a service with oversized reservations, which is restarted and then has an OOM kill. */
async function addOversizedService({ world, admin }: ScenarioContext): Promise<void> {
  const resources = {
    reservations: { nanoCpus: 1e9, memoryBytes: 1024 ** 3 },
    limits: { nanoCpus: 2e9 },
  };
  const task = { container: { image: 'registry.example.net/tools/importer:3' }, resources };
  await admin.call('createService', {
    body: { name: 'importer', task, mode: { type: 'replicated', replicas: 3 } },
  });
  world.pass(30 * MINUTE_MS);
  await admin.call('restartService', { params: { service: 'importer' }, body: {} });
  world.pass(15 * MINUTE_MS);
  const id = world.service('importer')?.id ?? '';
  const running = world.view.tasksByService(id).find(({ status }) => status.state === 'running');
  if (running === undefined) {
    throw new Error('the importer does not run');
  }
  const status = {
    state: 'failed',
    atMs: world.nowMs,
    message: 'started',
    err: 'task: non-zero exit (137): out of memory',
    reason: { code: 'run.oom' },
    container: { containerId: running.id, exitCode: 137, oomKilled: true },
  } as const;
  world.run((tx) => tx.setTaskStatus(running.id, status));
}

async function seedManyServices({ world, admin }: ScenarioContext): Promise<void> {
  for (let index = 0; index < 100; index += 1) {
    const kind = ['web', 'api', 'worker', 'cron'][index % 4] ?? '';
    await createService(admin, `app${String(index + 1).padStart(3, '0')}_${kind}`, {
      image: `registry.example.net/team${String(index % 7)}/app:${String(1 + (index % 9))}.${String(index % 13)}`,
      replicas: 10,
    });
  }
  world.pass(10_000);
}

/** Creates stacks of four services each, with ten tasks per three services. */
function seedManyStacks(services: number): Scenario['run'] {
  return ({ world }) => {
    world.createServices(Array.from({ length: services }, (_, index) => stackServiceSpec(index)));
    world.pass(10_000);
    return Promise.resolve();
  };
}

function stackServiceSpec(index: number): ServiceSpec {
  const stack = `app${String(Math.floor(index / 4) + 1).padStart(4, '0')}`;
  const image = `registry.example.net/team${String(index % 7)}/app:${String(1 + (index % 9))}.${String(index % 13)}`;
  return {
    name: `${stack}_${['web', 'api', 'worker', 'cron'][index % 4] ?? ''}`,
    labels: { [STACK_LABEL]: stack },
    task: { container: { image, env: ['TZ=Europe/Paris', 'LOG_LEVEL=info'] } },
    mode: { type: 'replicated', replicas: index % 3 === 2 ? 4 : 3 },
  };
}

/** The scenarios by name. */
export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  calm: { managers: 3, workers: 4, ageMs: 5 * HOUR_MS, hasPast: true, run: seedHealthyCluster },
  wasteful: {
    managers: 3,
    workers: 4,
    ageMs: 5 * HOUR_MS,
    hasPast: true,
    run: async (context) => {
      await seedHealthyCluster(context);
      await addOversizedService(context);
    },
  },
  empty: { managers: 1, workers: 0, ageMs: 0, run: () => Promise.resolve() },
  trouble: {
    managers: 3,
    workers: 4,
    ageMs: 4 * HOUR_MS + MINUTE_MS,
    hasPast: true,
    run: async (context) => {
      await seedHealthyCluster(context);
      await addFailures(context);
    },
  },
  big: { managers: 3, workers: 47, ageMs: MINUTE_MS, run: seedManyServices },
  crowd: { managers: 3, workers: 97, ageMs: MINUTE_MS, run: seedManyStacks(1_200) },
  /** The largest supported cluster, for benchmarks. It takes ten seconds to start. */
  huge: { managers: 3, workers: 97, ageMs: MINUTE_MS, run: seedManyStacks(6_000) },
};
