import fc from 'fast-check';
import { stringify } from 'yaml';

/** Generates random Compose files from valid keys and values, some of which conflict. */

/** Values that the parser rejects. */
const INVALID = { image: 'Not an image', volume: 'nowhere:/x', key: 'colour' };

/** Strings with whitespace, quotes, dollar signs, colons, comment markers, line breaks and non-Latin scripts. */
const text = fc.oneof(
  fc.string({ unit: 'grapheme', maxLength: 12 }),
  fc.constantFrom(
    '',
    ' ',
    'yes',
    '0440',
    '1.10',
    '~',
    'null',
    '12345678901234567890',
    '\u00A0odd blanks\u00A0\n\u00A0here',
    '# no remark',
    'a: b',
  ),
  fc.constantFrom(
    '$$HOME and $${X}',
    'two\nlines\n',
    '\n  deep',
    'Grüße, 世界 👋',
    "it's",
    '"quoted"',
    '- a',
  ),
);
const word = fc.constantFrom('a', 'db', 'web-1', 'x_y', 'long.name', 'UPPER', '0', 'on');
const values = fc.oneof(
  fc.dictionary(word, fc.oneof(text, fc.integer(), fc.boolean()), { maxKeys: 4 }),
  fc.uniqueArray(word, { maxLength: 3 }).map((names) => names.map((name) => `${name}=1`)),
);
const duration = fc.constantFrom('10s', '1m30s', '500ms', '0s', '1h', 5);
const size = fc.constantFrom('64m', '2g', 10485760, '1.5g', '9999kb');
const count = fc.integer({ min: 0, max: 9 });
const some = <T>(...options: readonly T[]): fc.Arbitrary<T[]> => fc.subarray([...options]);
const part = <T extends object>(model: { [K in keyof T]: fc.Arbitrary<T[K]> }): fc.Arbitrary<Partial<T>> =>
  fc.record(model, { requiredKeys: [] }) as fc.Arbitrary<Partial<T>>;
const commandLine = fc.oneof(
  fc.array(text, { maxLength: 3 }),
  fc.constantFrom('serve --port 80', "sh -c 'a b'"),
);
const updateConfig = part({
  parallelism: count,
  delay: duration,
  monitor: duration,
  failure_action: fc.constantFrom('pause', 'continue'),
  max_failure_ratio: fc.constantFrom(0, 0.25, 0.5),
  order: fc.constantFrom('stop-first', 'start-first'),
});

const deploy = part({
  replicas: count,
  labels: values,
  update_config: updateConfig,
  rollback_config: updateConfig,
  endpoint_mode: fc.constantFrom('vip', 'dnsrr'),
  restart_policy: part({ condition: fc.constantFrom('any', 'none'), delay: duration, max_attempts: count }),
  placement: part({
    constraints: some('node.role == manager', 'node.labels.zone != a'),
    max_replicas_per_node: count,
  }),
  resources: part({
    limits: part({ cpus: fc.constantFrom('0.5', 2), memory: size, pids: count }),
    reservations: part({ cpus: fc.constantFrom('0.25'), memory: size }),
  }),
});

const service = fc.record(
  {
    image: fc.constantFrom('nginx', 'registry:5000/team/web:1.2', INVALID.image),
    command: commandLine,
    entrypoint: commandLine,
    environment: values,
    labels: values,
    deploy,
    hostname: word,
    user: fc.constantFrom('1000:1000', 'root', 33),
    working_dir: fc.constant('/srv'),
    tty: fc.boolean(),
    init: fc.boolean(),
    read_only: fc.boolean(),
    stdin_open: fc.boolean(),
    shm_size: size,
    mem_limit: size,
    cpus: fc.constant(0.5),
    pids_limit: count,
    scale: count,
    stop_grace_period: duration,
    stop_signal: fc.constantFrom('SIGQUIT', 'SIGTERM'),
    healthcheck: part({ test: commandLine, interval: duration, retries: count, disable: fc.boolean() }),
    ports: some<unknown>('80', '8080:80', '53:53/udp', '90-92:90-92', {
      target: 443,
      published: 8443,
      mode: 'host',
    }),
    networks: fc.oneof(some('front', 'back'), fc.constant({ front: { aliases: ['www'] }, back: null })),
    volumes: some<unknown>('data:/data', '/srv:/srv:ro', '/cache', INVALID.volume, {
      type: 'tmpfs',
      target: '/t',
      tmpfs: { size: 4096 },
    }),
    configs: some<unknown>('site', { source: 'site', target: '/etc/site', mode: 0o440 }),
    secrets: some<unknown>('key', { source: 'key', target: 'other', uid: '33' }),
    extra_hosts: some('db:10.0.0.1', 'six=::1'),
    dns: some('10.0.0.2'),
    cap_add: some('NET_ADMIN'),
    cap_drop: some('ALL'),
    tmpfs: some('/run', '/tmp:size=1m'),
    sysctls: fc.constant({ 'net.core.somaxconn': 1024 }),
    ulimits: fc.constant({ nofile: 1024, core: 0 }),
    restart: fc.constantFrom('always', 'no', 'on-failure:3'),
    links: some('db:database'),
    container_name: word,
    platform: fc.constantFrom('linux/amd64'),
    logging: fc.constant({ options: { 'max-size': '10m' } }),
    'x-mine': text,
    [INVALID.key]: text,
  },
  { requiredKeys: ['image'] },
);

const dependent = fc
  .tuple(service, some('db', 'web'))
  .map(([settings, others]): object => ({ ...settings, depends_on: others }));

const file = fc.record(
  {
    services: fc.record(
      { db: service, web: service, 'long.name': dependent },
      { requiredKeys: ['db', 'web'] },
    ),
    networks: fc.constant({ front: null, back: { internal: true, labels: { a: 'b' } } }),
    volumes: fc.constantFrom({ data: null }, { data: { name: 'shared', driver_opts: { type: 'tmpfs' } } }),
    configs: fc.record({ site: fc.record({ content: text }) }),
    secrets: fc.constantFrom({ key: { external: true } }, { key: { content: 'pw', labels: { a: 'b' } } }),
    version: fc.constant('3.8'),
  },
  { requiredKeys: ['services', 'networks', 'volumes', 'configs', 'secrets'] },
);

/** Replaces the invalid values, so that most files parse. */
function withoutInvalid(document: object): object {
  const replacer = (key: string, value: unknown): unknown =>
    key === INVALID.key
      ? undefined
      : value === INVALID.image
        ? 'nginx'
        : value === INVALID.volume
          ? '/elsewhere'
          : value;
  return JSON.parse(JSON.stringify(document, replacer)) as object;
}

/** A Compose file in one of several YAML styles. */
export const composeFileArbitrary: fc.Arbitrary<string> = fc
  .tuple(
    file,
    fc.constantFrom('BLOCK_FOLDED' as const, 'QUOTE_DOUBLE' as const, 'PLAIN' as const),
    fc.boolean(),
    fc.nat(4),
  )
  .map(([document, style, isFlow, chance]) =>
    stringify(chance === 0 ? document : withoutInvalid(document), {
      defaultStringType: style,
      collectionStyle: isFlow ? 'flow' : 'any',
    }),
  );
