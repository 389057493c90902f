import { SERVE, type Change } from './compose-file.ts';

export interface BadRelease extends Change {
  /** Must match the reported failure, so that a release cannot pass by failing for another reason. */
  readonly reason: RegExp;
  /** Its tasks serve before they fail, so they may replace old ones. */
  readonly servesFirst?: true;
}

type Catalog = Readonly<Record<string, BadRelease>>;

/** For a release that fails only at a deadline. */
const DEADLINE = { labels: { 'skep.update.deadline': '12s' } };
const NO_PROGRESS = /deadline|progress|timed out/i;
const NO_IMAGE = /not found|no such image|manifest unknown|any node/i;
const NO_PORT = /port \d+/;

const exitCode = (code: number): RegExp => new RegExp(`exit\\D{1,20}${String(code)}\\b`, 'i');
const shell = (script: string): object => ({ command: ['sh', '-c', script] });
const image = (name: string): object => ({ image: name, build: undefined });
const check = (test: string): object => ({
  healthcheck: { test, interval: '1s', timeout: '1s', retries: 3 },
});
const volume = (definition: object): Change => ({
  web: { volumes: ['bad:/data'] },
  volumes: { bad: definition },
});

const MIGRATIONS: Catalog = {
  'invalid-sql': {
    migration: 'migrations.RunSQL("alter table missing add column a int")',
    reason: exitCode(1),
  },
  // It locks the table, and fails on the existing rows.
  'violated-constraint': {
    migration: 'migrations.AlterField("Order", "version", models.TextField(unique=True))',
    reason: exitCode(1),
  },
  hangs: { ...DEADLINE, migration: 'migrations.RunPython(lambda *_: time.sleep(3600))', reason: NO_PROGRESS },
  killed: { migration: 'migrations.RunPython(lambda *_: os.kill(os.getpid(), 9))', reason: /137|killed/i },
  'missing-image': { migrate: image('${REGISTRY}/shop/migrate:missing'), reason: NO_IMAGE },
};

/** The scheduler or the node rejects these before a container starts. */
const UNPREPARED: Catalog = {
  'missing-tag': { web: image('${REGISTRY}/shop/app:missing'), reason: NO_IMAGE },
  'missing-digest': { web: image(`\${REGISTRY}/shop/app@sha256:${'1'.repeat(64)}`), reason: NO_IMAGE },
  'registry-down': {
    web: image('${REGISTRY_HOST}:5999/shop/app:1'),
    reason: /refused|unreachable|cannot reach/i,
  },
  'missing-bind-source': {
    web: { volumes: [{ type: 'bind', source: '/missing/source', target: '/data' }] },
    reason: /\/missing\/source/,
  },
  'volume-option': {
    ...volume({ name: 'bad-option', driver_opts: { type: 'tmpfs', device: 'tmpfs', o: 'size=huge' } }),
    reason: /bad-option|size=huge/,
  },
  'volume-device': {
    ...volume({ name: 'bad-device', driver_opts: { type: 'none', device: '/missing/device', o: 'bind' } }),
    reason: /\/missing\/device/,
  },
  'volume-driver': { ...DEADLINE, ...volume({ driver: 'missing' }), reason: /plugin|driver/ },
  'log-server-down': {
    web: { logging: { driver: 'syslog', options: { 'syslog-address': 'tcp://${REGISTRY_HOST}:5999' } } },
    reason: /syslog|logging/,
  },
  constraint: {
    ...DEADLINE,
    deploy: { placement: { constraints: ['node.labels.zone == missing'] } },
    reason: /constraint/,
  },
  'memory-reservation': {
    ...DEADLINE,
    deploy: { resources: { reservations: { memory: '4000G' } } },
    reason: /insufficient|enough|memory/i,
  },
  'cpu-reservation': {
    ...DEADLINE,
    deploy: { resources: { reservations: { cpus: '900' } } },
    reason: /insufficient|enough|CPU/,
  },
  'unknown-user': { web: { user: 'missing' }, reason: /user "?missing/ },
};

const CRASHING: Catalog = {
  'missing-command': { web: { command: '/missing/program', init: false }, reason: /\/missing\/program/ },
  'not-executable': {
    web: { command: '/etc/passwd', init: false },
    reason: /permission|not permitted|executable/i,
  },
  'missing-device': { web: { devices: ['/dev/missing'] }, reason: /\/dev\/missing/ },
  'unknown-sysctl': { web: { sysctls: { 'net.core.missing': '1' } }, reason: /net.core.missing/ },
  'import-error': { web: { command: 'python3.11 -m gunicorn --preload missing' }, reason: exitCode(1) },
  'exits-with-zero': { web: shell('true'), reason: /exit|complete/i },
  'crash-while-starting': { web: shell('sleep 4; exit 7'), reason: exitCode(7) },
  'crash-while-serving': {
    web: { command: 'python3.11 -m shop.crash' },
    monitor: '15s',
    servesFirst: true,
    reason: exitCode(8),
  },
  'out-of-memory': {
    web: { command: `python3.11 -c "b'x' * 2**29"`, mem_limit: '96M', memswap_limit: '96M' },
    reason: /memory|137/i,
  },
  'secret-not-mounted': { web: { secrets: [] }, reason: exitCode(1) },
};

const NEVER_READY: Catalog = {
  'never-listens': { ...DEADLINE, web: { command: 'sleep 3600' }, reason: NO_PORT },
  'wrong-port': { ...DEADLINE, web: { command: `${SERVE} --bind=:9000` }, reason: NO_PORT },
  'wrong-domain-port': { labels: { ...DEADLINE.labels, 'skep.domain.port': '9000' }, reason: NO_PORT },
  'loopback-only': { ...DEADLINE, web: { command: `${SERVE} --bind=127.0.0.1:8000` }, reason: NO_PORT },
  unhealthy: { web: check('false'), reason: /health/ },
  'health-check-hangs': { web: check('sleep 60'), reason: /health/ },
};

const INVALID: Catalog = {
  'build-fails': { instruction: 'RUN false', reason: /failed to build/ },
  'log-driver-without-address': { web: { logging: { driver: 'gelf' } }, reason: /gelf-address/ },
  'log-option': {
    web: { logging: { driver: 'json-file', options: { 'max-size': 'huge' } } },
    reason: /max-size/,
  },
  'missing-secret': {
    web: { secrets: ['db_password', 'absent'] },
    secrets: { absent: { external: true } },
    reason: /secret.*absent/,
  },
  'missing-config': {
    web: { configs: ['absent'] },
    configs: { absent: { external: true } },
    reason: /config.*absent/,
  },
  'missing-network': {
    web: { networks: ['absent'] },
    networks: { absent: { external: true } },
    reason: /network.*absent/,
  },
  'isolated-network': {
    pattern: 'pre_start',
    web: { networks: ['other'] },
    networks: { other: {} },
    reason: exitCode(1),
  },
};

function variants(
  prefix: string,
  change: Change,
  catalog: Catalog,
  names: readonly string[] = Object.keys(catalog),
): Catalog {
  const selected = Object.entries(catalog).filter(([name]) => names.includes(name));
  return Object.fromEntries(
    selected.map(([name, release]) => [`${prefix}-${name}`, { ...release, ...change }]),
  );
}

export const BAD_RELEASES: Catalog = {
  ...variants('pre-start', { pattern: 'pre_start' }, MIGRATIONS),
  ...variants('job', { pattern: 'job' }, MIGRATIONS),
  ...UNPREPARED,
  // A `pre_start` step has the settings of its service, so it would fail before the rollout.
  ...variants('stop-first', { order: 'stop-first', pattern: 'job' }, UNPREPARED, [
    'missing-tag',
    'missing-bind-source',
    'volume-option',
    'log-server-down',
    'constraint',
  ]),
  ...CRASHING,
  ...NEVER_READY,
  ...INVALID,
};
