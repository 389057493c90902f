import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** A project directory and the command that reads it. */
export interface Case {
  readonly files: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  readonly envFile?: readonly string[];
  readonly composeFile?: readonly string[];
}

const web = (settings: string): string => `services: {web: {image: web, ${settings}}}\n`;
const named = (name: string): string => `services: {${name}: {image: ${name}}}\n`;
const project = (text: string, files: Case['files'] = {}): Case => ({
  files: { 'compose.yaml': text, ...files },
});

/** Declares only what the settings use, which keeps the recorded results small. */
function service(settings: string): string {
  const db = /\bdb\b/.test(settings) ? `, db: {image: db, volumes: ["data:/data"]}` : '';
  return [
    `services: {web: {image: web, ${settings}}${db}}`,
    'volumes: {data: }',
    'networks: {back: }',
    'secrets: {key: {external: true}, other: {external: true}}',
  ].join('\n');
}

const SERVICES = readFileSync(new URL('service-cases.txt', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'));

const ENV_FILES = [
  'A=Xy7$kq2Lm',
  "A='Xy7$kq2Lm'",
  'A="$2b$10$abc"',
  'A=a$$b\\$SET',
  'A="a\\$SET\\n\\t\\q\\\\"',
  'A="\\0101"',
  'A=a #b\nB=a#b\nC= #c\nD="d" #e',
  'A=a\t#b',
  'export A=1\n  B = 2 \nC: 3',
  "A=\"a\nb\"\nB='c\\'d\\n'",
  'SET\nUNSET\n',
  'SET=file\nA=$SET',
  'B=1\nA=${B}${UNSET:-2}',
  'A=${UNSET:?no}',
  'A=${SET',
  '1A=1\nA.b-c[0]=2',
  'É=1\n.A=2\n-B=3',
  'A B=1',
  'A="a',
  'A=`a`',
  '\uFEFFA=1\r\nB="2"\r\n',
  'A=$COMPOSE_PROJECT_NAME',
  'A="a" B=2',
];

/** Each pair is tested as two files and with `extends`. */
const MERGES: readonly (readonly [base: string, override: string])[] = [
  ['command: [a, b], entrypoint: a', 'command: [c], entrypoint: [d]'],
  ['command: [a]', 'command: null'],
  ['environment: [A=1, B=2], labels: {a: b}', 'environment: {B: 3}, labels: [c=d]'],
  ['environment: [SET=1, UNSET=2]', 'environment: [SET, UNSET]'],
  ['environment: {A: 1, B: 2}', 'environment: {A: !reset null}'],
  ['ports: ["80:80"], user: a', 'ports: !reset [], user: !reset null'],
  ['ports: ["80:80"]', 'ports: !override ["81:81"]'],
  ['ports: ["80-81:80-81"]', 'ports: ["81:81", {target: 80, published: "80", mode: host}]'],
  ['volumes: ["data:/a", "/x:/b"]', 'volumes: [{type: bind, source: /y, target: /a}]'],
  ['secrets: [key]', 'secrets: [{source: other, target: /run/secrets/key}]'],
  ['dns: 10.0.0.1, tmpfs: /a, cap_add: [KILL]', 'dns: 10.0.0.2, tmpfs: [/b], cap_add: [KILL, CHOWN]'],
  ['extra_hosts: {a: [10.0.0.1, 10.0.0.3]}', 'extra_hosts: ["a=10.0.0.2", "b:10.0.0.4"]'],
  ['ulimits: {nofile: {soft: 1, hard: 2}, nproc: 3}', 'ulimits: {nofile: 5, nproc: {soft: 1, hard: 2}}'],
  ['logging: {driver: local, options: {max-file: "2"}}', 'logging: {driver: json-file}'],
  ['logging: {driver: local, options: {max-file: "2"}}', 'logging: {options: {max-size: 1m}}'],
  ['healthcheck: {test: [CMD, a], retries: 2}', 'healthcheck: {test: b}'],
  ['networks: {back: {aliases: [a]}}', 'networks: [back, default]'],
  ['depends_on: {db: {condition: service_healthy}}', 'depends_on: [db]'],
  [
    'deploy: {placement: {constraints: [node.role==worker]}}',
    'deploy: {placement: {constraints: [node.id==a]}}',
  ],
];

const SHOW = web('environment: {A: "${A:-none}"}');
const PROFILES =
  'services: {web: {image: web}, a: {image: a, profiles: [a]}, b: {image: b, profiles: [b, c]}}';
const network = (settings: string): Case => project(`${named('web')}networks: {default: {${settings}}}`);

const PROJECTS: Readonly<Record<string, Case>> = {
  'override file': project(named('a'), { 'compose.override.yaml': named('b') }),
  'override file of another name': project(named('a'), { 'docker-compose.override.yml': named('b') }),
  'two override files': project(named('a'), {
    'compose.override.yaml': named('b'),
    'compose.override.yml': named('c'),
  }),
  'two legacy override files': project(named('a'), {
    'docker-compose.override.yaml': named('b'),
    'docker-compose.override.yml': named('c'),
  }),
  'override file with only a comment': project(named('a'), { 'compose.override.yaml': '# nothing\n' }),
  'override file with a document marker': project(`---\n${named('a')}...\n`, {
    'compose.override.yaml': `---\n${named('b')}`,
  }),
  'override file and a named file': {
    ...project(named('a'), { 'compose.override.yaml': named('b') }),
    composeFile: ['compose.yaml'],
  },
  'two default names': project(named('a'), { 'compose.yml': named('b') }),
  'two legacy names': { files: { 'docker-compose.yaml': named('a'), 'docker-compose.yml': named('b') } },
  'file in a parent directory': { ...project(SHOW, { '.env': 'A=parent', 'sub/x': '' }), cwd: 'sub' },
  '.env in both directories': { ...project(SHOW, { '.env': 'A=parent', 'sub/.env': 'A=sub' }), cwd: 'sub' },
  '.env of a named file': {
    files: { 'sub/a.yml': SHOW, '.env': 'A=top', 'sub/.env': 'A=sub' },
    composeFile: ['sub/a.yml'],
  },
  '.env is a directory': project(SHOW, { '.env/x': '' }),
  '.env with an unset variable': project(SHOW, { '.env': 'B=a$kq2\nA=$B' }),
  '.env with a required variable': project(SHOW, { '.env': 'A=${UNSET:?no}' }),
  COMPOSE_FILE: { files: { 'a.yml': named('a'), 'b.yml': named('b') }, env: { COMPOSE_FILE: 'a.yml:b.yml' } },
  'COMPOSE_FILE in .env': project(named('a'), {
    '.env': 'COMPOSE_FILE=sub/b.yml',
    'sub/b.yml': SHOW,
    'sub/.env': 'A=sub',
  }),
  'COMPOSE_FILE is missing': project(named('a'), { '.env': 'COMPOSE_FILE=b.yml' }),
  COMPOSE_PATH_SEPARATOR: project(named('a'), {
    '.env': 'COMPOSE_PATH_SEPARATOR=;\nCOMPOSE_FILE=compose.yaml;b.yml',
    'b.yml': named('b'),
  }),
  COMPOSE_ENV_FILES: {
    ...project(SHOW, { '.env': 'A=0', a: 'B=1', b: 'A=2$B' }),
    env: { COMPOSE_ENV_FILES: 'a,b' },
  },
  COMPOSE_DISABLE_ENV_FILE: { ...project(SHOW, { '.env': 'A=0' }), env: { COMPOSE_DISABLE_ENV_FILE: '1' } },
  'COMPOSE_PROJECT_NAME in .env': project(web('hostname: $COMPOSE_PROJECT_NAME'), {
    '.env': 'COMPOSE_PROJECT_NAME=other',
  }),
  'COMPOSE_PROFILES in .env': project(PROFILES, { '.env': 'COMPOSE_PROFILES=x, c' }),
  'all profiles': { ...project(PROFILES), env: { COMPOSE_PROFILES: '*' } },
  'two --env-file': { ...project(SHOW, { a: 'A=1', b: 'A=2$A' }), envFile: ['a', 'b'] },
  'env_file uses an earlier one': project(web('env_file: [a, b]'), { a: 'A=1', b: 'B=2$A' }),
  'env_file uses environment': project(web('env_file: a, environment: {B: b}'), { a: 'A=1$B' }),
  'env_file and a name without a value': project(web('env_file: a, environment: [A]'), { a: 'A=1' }),
  'raw env_file': project(web('env_file: [{path: a, format: raw}]'), { a: 'A="$B" #c' }),
  label_file: project(web('label_file: a, labels: {b: c}'), { a: 'a=$SET\nb=2' }),
  include: project(`include: [sub/a.yml]\n${named('a')}`, { 'sub/a.yml': SHOW, 'sub/.env': 'A=a$kq2' }),
  'include with options': project(
    'include: [{path: [a.yml, b.yml], project_directory: sub, env_file: [e, f]}]',
    {
      'a.yml': SHOW,
      'b.yml': web('volumes: ["./d:/d", {type: bind, source: e, target: /e}]'),
      e: 'B=1',
      f: 'A=$B',
      'sub/x': '',
    },
  ),
  'include with !reset': project('include: [{path: [a.yml, b.yml]}]', {
    'a.yml': web('user: a'),
    'b.yml': web('user: !reset null'),
  }),
  'include with a missing env_file': project('include: [{path: a.yml, env_file: e}]', { 'a.yml': SHOW }),
  'include and a local change': project('include: [a.yml]\nservices: {web: {user: b}}', {
    'a.yml': web('user: a'),
  }),
  'include and an override file': project('include: [a.yml]', {
    'a.yml': web('user: a, tty: true'),
    'compose.override.yaml': 'services: {web: {user: b, tty: !reset null}}',
  }),
  'two includes of one service': project('include: [a.yml, b.yml]', {
    'a.yml': web('user: a'),
    'b.yml': web('user: b'),
  }),
  'one file included twice': project('include: [a.yml, b.yml]', {
    'a.yml': web('post_start: [{command: a}]'),
    'b.yml': 'include: [a.yml]',
  }),
  'include cycle': project(`include: [compose.yaml]\n${named('a')}`),
  'extends an included service': project('include: [a.yml]\nservices: {b: {extends: web}}', {
    'a.yml': web('user: a'),
  }),
  'extends from another directory': project(web('extends: {file: sub/a.yml, service: web}'), {
    'sub/a.yml': web('env_file: e, volumes: [".:/a", "..:/b", "./c:/c/"]'),
    'sub/e': 'A=1',
  }),
  'extends names its own file': project(
    'services: {a: {image: a}, b: {extends: {file: compose.yaml, service: a}}}',
  ),
  'extends before an override file': project('services: {a: {image: a}, b: {extends: a}}', {
    'compose.override.yaml': 'services: {a: {user: a}}',
  }),
  'extends cycle': project('services: {a: {extends: b}, b: {extends: a}}'),
  '!reset of a service': project('services: {a: {image: a}, b: {image: b}}', {
    'compose.override.yaml': 'services: {b: !reset null}',
  }),
  anchors: project(
    'x-a: &a {image: a, user: a}\nx-b: &b {user: b, tty: true}\nservices: {web: {<<: [*a, *b]}}',
  ),
  'unused secret without a file': project(`${named('a')}secrets: {key: {file: missing}}`),
  'unused volume of a plugin': project(`${named('a')}volumes: {data: {driver: rexray}}`),
  'unused network of a plugin': project(`${named('a')}networks: {lan: {driver: weave}}`),
  'IPv6 network': network(
    'enable_ipv6: true, ipam: {config: [{subnet: 10.9.0.0/24}, {subnet: "fd00::/64"}]}',
  ),
  'bridge network': network('driver: bridge, internal: true, labels: [a=b], name: own'),
  'external network': network('external: {name: proxy}'),
  'empty name': network('name: "${EMPTY}"'),
  tab: project('services:\n  web:\n\timage: a\n    user: a\n    ports:\n      - 80\n'),
};

export const CASES: ReadonlyMap<string, Case> = new Map([
  ...SERVICES.map((settings) => [settings, project(service(settings))] as const),
  ...ENV_FILES.map(
    (text) => [`env_file ${JSON.stringify(text)}`, project(web('env_file: e'), { e: text })] as const,
  ),
  ...MERGES.flatMap(([base, override]) => [
    [
      `merge ${base} + ${override}`,
      project(service(base), { 'compose.override.yaml': web(override) }),
    ] as const,
    [
      `extends ${base} + ${override}`,
      project(service(`extends: {file: a.yml, service: web}, ${override}`), { 'a.yml': web(base) }),
    ] as const,
  ]),
  ...Object.entries(PROJECTS),
]);

/** Replaces the directory of a case in recorded results. */
export const ROOT = '/project';
export const RESULTS = new URL('results.jsonl', import.meta.url);

/** Recorded output of `docker compose config`. */
interface Recorded {
  readonly name: string;
  /** Absent if Compose rejected the project. */
  readonly config?: unknown;
  /** The variables that Compose reported as not set. */
  readonly unset: readonly string[];
}

export function recordedResults(): ReadonlyMap<string, Recorded> {
  const results = readFileSync(RESULTS, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Recorded);
  return new Map(results.map((result) => [result.name, result]));
}

/** Returns the working directory and environment of a case whose files are in `root`. */
export function commandOf(
  { env, cwd = '' }: Case,
  root: string,
): { cwd: string; env: Record<string, string> } {
  return {
    cwd: join(root, cwd),
    env: { HOME: join(root, 'home'), SET: 'set', EMPTY: '', NAME: 'SET', ...env },
  };
}
