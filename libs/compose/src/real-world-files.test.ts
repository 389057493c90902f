import { describe, expect, test } from 'vitest';

import { parseStack, type StackInput } from './parse-stack.ts';

/** Real-world Compose files: the specs that each produces, and the position of each diagnostic. */
interface Parsed {
  readonly messages: readonly string[];
  readonly stack: ReturnType<typeof stackOf>;
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const stackOf = (result: ReturnType<typeof parseStack>) => (result.ok ? result.stack : undefined);

function read(text: string, options: Partial<StackInput> = {}): Parsed {
  const result = parseStack({ name: 'shop', text, ...options });
  const messages = result.diagnostics.map(
    ({ severity, file, line, column, message }) =>
      `${severity} ${file === undefined ? '' : `${file}:`}${String(line)}:${String(column)} ${message}`,
  );
  return { messages, stack: stackOf(result) };
}

/** Returns a file with the service `web`. The given lines start at line 4. */
const web = (lines: string): string =>
  `services:\n  web:\n    image: nginx:1.27\n${lines
    .split('\n')
    .map((line) => `    ${line}\n`)
    .join('')}`;

const container = (parsed: Parsed) => parsed.stack?.services[0]?.task.container;

describe('settings that behave differently in a cluster are reported at their line', () => {
  test.each<[string, string, string[]]>([
    ['depends_on', 'depends_on: {db: {condition: service_healthy}}', []],
    ['container_name', 'container_name: my-web', []],
    ['replicas with global', 'deploy: {mode: global, replicas: 2}', ['4:28 replicas has no effect']],
    ['an unknown volume option', 'volumes: [/a:/b:fast]', ['4:15 unknown option "fast"']],
    ['build with image', 'build: .', ['4:5 build: this deploy builds no images']],
    [
      'tmpfs options',
      'tmpfs: ["/a:ro,exec,bind,dev"]',
      ['4:13 these tmpfs options are not supported and are ignored: bind (web), dev (web)'],
    ],
    ['expose', 'expose: ["3000"]', []],
    ['links', 'links: [db]', []],
    ['a host address', 'ports: ["127.0.0.1:5432:5432"]', []],
    ['an IPv6 host address', 'ports: ["[::1]:5432:5432"]', []],
    ['privileged', 'privileged: true', []],
    ['a host namespace', 'pid: host', []],
    ['a namespace of another service', 'pid: "service:db"', ['4:10 pid: service:db has no effect']],
    ['per-device weights', 'blkio_config: {weight_device: []}', ['4:20 weight_device: has no effect']],
    ['the wildcard address', 'ports: ["0.0.0.0:5432:5432"]', []],
    ['a log driver that no node has', 'logging: {driver: loki}', ['4:23 log driver "loki" is not supported']],
    ['a remote log driver', 'logging: {driver: syslog}', []],
    ['an invalid environment entry', 'environment:\n  - DB_HOST:db', ['5:9 this entry is ignored']],
    ['an unset variable', 'environment: [TOKEN]', ['4:19 variable TOKEN is not set']],
    ['keys left empty', 'ports:\nvolumes:\nenvironment:\ndeploy:', []],
    ['extension keys', 'x-mine: {a: 1}\ndeploy: {x-mine: 1, update_config: {x-mine: 1}}', []],
  ])('%s', (_name, lines, warnings) => {
    const { messages, stack } = read(`${web(lines)}  db: {image: postgres}\n`);
    expect(stack?.services).toHaveLength(2);
    expect(messages).toHaveLength(warnings.length);
    warnings.forEach((warning, index) => expect(messages[index]).toMatch(`warning ${warning}`));
  });

  test.each<[string, string, string]>([
    [
      'a managed volume plugin',
      'volumes:\n  a: {driver: rclone/docker-volume-rclone:latest}\n',
      '5:15 volume driver "rclone/docker-volume-rclone:latest" is a managed plugin.*"rclone serve docker"',
    ],
    [
      'a bridge option that keeps ports private',
      'networks:\n  a:\n    driver_opts: {com.docker.network.bridge.host_binding_ipv4: 127.0.0.1}\n',
      '6:19 .*host_binding_ipv4=127.0.0.1 is not supported on an overlay network',
    ],
    [
      'an unsupported network driver',
      'networks:\n  a: {driver: macvlan}\n',
      '5:15 network driver macvlan is not supported',
    ],
  ])('rejects %s, which could never run', (_name, lines, error) => {
    const use = lines.startsWith('volumes') ? 'volumes: [a:/a]' : 'networks: [a]';
    const { messages } = read(`services:\n  web:\n    {image: nginx, ${use}}\n${lines}`);
    expect(messages).toEqual([expect.stringMatching(`error ${error}`)]);
  });

  test('loads an unchecked log option, so that its stack can be rolled back', () => {
    expect(read(web('logging: {options: {compress: "yes"}}')).messages).toEqual([
      expect.stringMatching(/^warning .*log opt 'compress'/),
    ]);
  });

  test.each([
    ['logging: {driver: gelf}', '4:23 gelf-address is a required parameter; use udp://HOST:PORT'],
    [
      'logging:\n  options:\n    max-size: big',
      "6:19 invalid value 'big' for log opt 'max-size'; use a size",
    ],
  ])('rejects %j', (lines, error) => {
    expect(read(web(lines)).messages).toEqual([expect.stringContaining(`error ${error}`)]);
  });

  test.each<[string, string, string, string[]]>([
    ['is accepted', '10.20.0.5', '', []],
    [
      'outside the subnet',
      '10.21.0.5',
      '',
      ["error 6:28 10.21.0.5 is not in the network's subnet 10.20.0.0/24"],
    ],
    ['the gateway', '10.20.0.1', '', ["error 6:28 10.20.0.1 is the network's gateway"]],
    ['reserved', '10.20.0.9', '', ['error 6:28 10.20.0.9 is reserved for nas']],
    ['the last one', '10.20.0.255', '', ['error 6:28 10.20.0.255 is the network or broadcast address']],
    ['an invalid address', 'ten', '', ['error 6:28 ten is not a valid IPv4 address']],
    [
      'dnsrr',
      '10.20.0.5',
      'deploy: {endpoint_mode: dnsrr}',
      ['warning 6:28 has no effect: a service with endpoint_mode'],
    ],
  ])('a static address: %s', (_name, address, more, expected) => {
    const ipam = '{config: [{subnet: 10.20.0.0/24, aux_addresses: {nas: 10.20.0.9}}]}';
    const networks = `networks:\n  back: {ipam: ${ipam}}\n  auto: {}\n`;
    const { messages } = read(
      `${web(`networks:\n  auto: {}\n  back: {ipv4_address: ${address}}\n${more}`)}${networks}`,
    );
    expect(messages).toEqual(expected.map((message) => expect.stringContaining(message) as string));
  });

  test('a static address requires a subnet, and networks are attached by priority', () => {
    const { messages, stack } = read(
      `${web('networks: {a: {ipv4_address: 10.0.0.5}, b: {priority: 5}, c: {gw_priority: 1}}')}networks: {a: {}, b: {}, c: {}}\n`,
    );
    expect(messages).toEqual([expect.stringContaining('network a has no explicit subnet; set one under')]);
    expect(stack?.services[0]?.task.networks?.map(({ target }) => target)).toEqual([
      'shop_c',
      'shop_b',
      'shop_a',
    ]);
  });

  test("a network error has the network's position, with or without the default network", () => {
    const networks = `networks:\n  ok: {}\n  bad: {name: ${'a'.repeat(70)}}\n  fine: {}\n`;
    for (const service of ['web: {image: nginx}', 'web: {image: nginx, networks: [ok]}']) {
      const { messages } = read(`services:\n  ${service}\n${networks}`);
      expect(messages).toEqual([expect.stringMatching(/^error 5:8 name: /)]);
    }
  });

  test('reports errors of all kinds at once', () => {
    const { messages } = read(
      web('colour: red\nports: ["x"]\nvolumes: ["nowhere:/x"]\ndeploy: {replicas: many}'),
    );
    expect(messages.map((line) => line.slice(0, 10))).toEqual([
      'error 4:5 ',
      'error 5:13',
      'error 6:15',
      'error 7:24',
    ]);
  });
});

describe('supported settings', () => {
  test('converts names, sizes and limits outside deploy', () => {
    const { stack, messages } = read(
      `${web('links: ["db:database"]\nshm_size: 256m\ntmpfs: ["/run:size=64m,mode=1777"]\ncpus: 0.5\nmem_limit: 1g\nplatform: linux/arm64\nscale: 3\nlogging: {options: {max-size: 10m}}')}  db: {image: postgres, container_name: my-db}\n`,
    );
    expect(messages).toEqual([]);
    const [first, second] = stack?.services ?? [];
    expect(first).toMatchObject({
      mode: { replicas: 3 },
      task: {
        resources: { limits: { nanoCpus: 5e8, memoryBytes: 1024 ** 3 } },
        placement: { platforms: [{ os: 'linux', architecture: 'arm64' }] },
        logDriver: { name: 'json-file', options: { 'max-size': '10m' } },
        container: {
          mounts: [
            { type: 'tmpfs', target: '/run', tmpfs: { sizeBytes: 64 * 1024 ** 2, mode: 0o1777 } },
            { type: 'tmpfs', target: '/dev/shm', tmpfs: { sizeBytes: 256 * 1024 ** 2 } },
          ],
        },
      },
    });
    expect(second?.task.networks?.[0]?.aliases).toEqual(['db', 'my-db', 'database']);
  });

  test('converts depends_on and links to a start order', () => {
    const text = `${web('depends_on: {init: {condition: service_completed_successfully}, db: {condition: service_healthy}, gone: {condition: service_started, required: false}}')}  db: {image: postgres}\n  init: {image: app}\n`;
    const { stack, messages } = read(text);
    expect(messages).toEqual([]);
    expect(stack?.services[0]?.labels?.['skep.after']).toBe('shop_db:healthy,shop_init:completed');
    expect(stack?.services.map(({ task }) => task.restart?.condition)).toEqual([
      undefined,
      undefined,
      'on-failure',
    ]);
    const links = (back: string): string =>
      `services: {a: {image: a, links: ["b:c"]}, b: {image: b, links: [${back}]}}`;
    expect(read(links('')).stack?.services[0]?.labels?.['skep.after']).toBe('shop_b:started');
    // Docker Swarm accepts cyclic links.
    expect(read(links('a')).stack?.services[0]?.labels).not.toHaveProperty(['skep.after']);
    const cycle = 'services: {a: {image: a, depends_on: [b]}, b: {image: b, depends_on: [a]}}';
    expect(read(cycle).messages[0]).toMatch(/dependency cycle: a depends on itself/);
  });

  test('names a built image as docker compose does', () => {
    const { messages, stack } = read('services:\n  web:\n    build: .\n');
    expect(messages).toEqual([
      'warning 3:5 build: this deploy builds no images, so nodes pull shop-web from a registry or another node; to build it, run "swarm stack deploy", or "swarm stack git --build" for a stack from Git',
    ]);
    expect(stack?.services[0]).toMatchObject({
      labels: { 'com.docker.stack.image': 'shop-web' },
      task: { container: { image: 'shop-web' } },
    });
  });

  test('validates config templates', () => {
    const configs = (content: string): string =>
      `${web('configs: [site]')}configs:\n  site:\n    template_driver: golang\n    content: '${content}'\n`;
    const { stack, messages } = read(configs('{{.Task.Slot}} {{env "A"}}'));
    expect(messages).toEqual([]);
    expect(stack?.configs).toMatchObject([{ name: 'shop_site', templating: 'golang' }]);
    expect(read(configs('{{.Task.Slott}}')).messages).toEqual([
      'error 8:14 site: unknown field .Slott; available fields: .ID, .Name, .Slot',
    ]);
    const file = `${web('configs: [site]')}configs: {site: {file: a.tmpl, template_driver: golang}}\n`;
    expect(read(file, { files: { 'a.tmpl': bytes('one\n{{if .Task}}\n') } }).messages).toEqual([
      'error 5:24 a.tmpl, line 3: {{if}} on line 2 has no {{end}}',
    ]);
    expect(read(configs('x').replace('golang', 'jinja')).messages).toEqual([
      'error 7:22 is not one of golang',
    ]);
  });

  test('keeps numbers and booleans in environment values as written', () => {
    const values = 'A: 9223372036854775807\nB: 1.10\nC: yes\nD: 0440\nE: 1e3\nF: true\nG: 12:30:45\nH: 0x1F';
    const lines = values.split('\n').map((line) => `  ${line}`);
    expect(container(read(web(['environment:', ...lines].join('\n'))))?.env).toEqual(
      values.split('\n').map((line) => line.replace(': ', '=')),
    );
  });

  test('attaches to the host network', () => {
    expect(read(web('network_mode: host')).stack?.services[0]?.task.networks).toEqual([{ target: 'host' }]);
    expect(read('services: {web: {image: a, network_mode: host, networks: [default]}}').messages).toEqual([
      expect.stringMatching(/^warning .* networks is ignored/),
    ]);
    const old = `${web('networks: [h]')}networks: {h: {external: {name: host}}}\n`;
    expect(read(old).stack?.services[0]?.task.networks?.[0]?.target).toBe('host');
  });

  test('resolves a relative bind source to a host path', () => {
    const text = web(
      'volumes:\n  - ./site.conf:/etc/site.conf:ro\n  - {type: bind, source: ../html, target: /srv}',
    );
    expect(read(text).messages).toEqual([
      expect.stringMatching(/^error 5:9 "\.\/site\.conf" cannot be sent with the stack: it was not found/),
      expect.stringMatching(/^error 6:9 /),
    ]);
    const { messages, stack } = read(text, { variables: { STACK_FOLDER: '/home/ann/shop' } });
    expect(messages[0]).toMatch(
      'warning 5:9 /home/ann/shop/site.conf is a host path on each node that runs web, and is created if it is missing: it was not found',
    );
    expect(stack?.services[0]?.task.container.mounts?.map(({ source }) => source)).toEqual([
      '/home/ann/shop/site.conf',
      '/home/ann/html',
    ]);
    expect(stack?.stored.variables).toEqual({ STACK_FOLDER: '/home/ann/shop' });
  });

  test('parses env files as Compose does', () => {
    const text = web(
      'env_file:\n  - a.env\n  - {path: none.env, required: false}\n  - {path: raw.env, format: raw}',
    );
    const files = {
      'a.env': bytes('\uFEFFexport A="one two"  # remark\r\nB=${A}/x\r\nC=\'${A}\'\r\n'),
      './raw.env': bytes('D="${A}" # all\n'),
    };
    expect(container(read(text, { files }))?.env).toEqual([
      'A=one two',
      'B=one two/x',
      'C=${A}',
      'D="${A}" # all',
    ]);
    expect(
      read(text, { files: { ...files, 'a.env': new Uint8Array([0x41, 0x3d, 0xe9, 0x0a]) } }).messages,
    ).toEqual(['error 5:9 a.env is not valid UTF-8 (line 1); save it as UTF-8']);
  });
});

describe('multiple files', () => {
  const base = `${web('environment: [A=1, B=1]\ncommand: [a, b]\nports: ["80:80"]\nvolumes: ["/a:/x"]')}  old: {image: old}\n`;

  test('merges a later file into an earlier one', () => {
    const more = `services:\n  web:\n    environment: {B: 2}\n    command: [c]\n    ports: ["81:81"]\n    volumes: ["/b:/x"]\n  old: !reset null\n  db: {image: postgres}\n`;
    const { stack, messages } = read(`${base}---\n${more}`);
    expect(messages).toEqual([]);
    expect(stack?.services.map(({ name }) => name)).toEqual(['shop_web', 'shop_db']);
    expect(stack?.services[0]).toMatchObject({
      endpoint: { ports: [{ publishedPort: 80 }, { publishedPort: 81 }] },
      task: { container: { env: ['A=1', 'B=2'], args: ['c'], mounts: [{ source: '/b', target: '/x' }] } },
    });
  });

  test('reports an error in the second document at its own line', () => {
    expect(read(`${base}---\nservices:\n  web:\n    ports: ["x"]\n`).messages).toEqual([
      expect.stringMatching(/^error 12:13 "x" is not a port/),
    ]);
  });

  test('a service extends one of the same file or of another file', () => {
    const files = {
      'common/base.yml': bytes(
        'services:\n  app:\n    image: app:${TAG}\n    environment: {A: 1}\n    env_file: [app.env]\n    volumes: ["./x:/x:ro"]\n',
      ),
      'common/app.env': bytes('FROM=file\n'),
    };
    const text = `services:\n  web:\n    extends: {file: common/base.yml, service: app}\n    environment: {B: 2}\n  two: {extends: web, command: [x]}\n`;
    const { stack, messages } = read(text, { files, variables: { TAG: '1', STACK_FOLDER: '/srv' } });
    expect(messages[0]).toMatch('each node that runs the service needs them: ./common/x (web');
    expect(stack?.services.map(({ task }) => [task.container.image, task.container.env])).toEqual([
      ['app:1', ['FROM=file', 'A=1', 'B=2']],
      ['app:1', ['FROM=file', 'A=1', 'B=2']],
    ]);
    expect(stack?.variables).toEqual(['STACK_FOLDER', 'TAG']);
  });

  test.each([
    ['itself', 'services: {a: {extends: a}}', /extends itself/],
    ['another in a cycle', 'services: {a: {extends: b}, b: {extends: a}}', /extends itself/],
    ['an undefined service', 'services: {a: {extends: b}}', /cannot extend service "b"/],
  ])('rejects a service that extends %s', (_name, text, message) => {
    expect(read(text).messages[0]).toMatch(message);
  });

  test('included files have their own variables and base directory', () => {
    const files = {
      'db/compose.yml': bytes(
        'services:\n  db:\n    image: postgres:${PG:-16}\n    secrets: [pw]\nsecrets: {pw: {file: ./pw.txt}}\n',
      ),
      'db/.env': bytes('PG=17\n'),
      'db/pw.txt': bytes('s3cret'),
    };
    const text = `include: [db/compose.yml]\n${web('depends_on: {db: {condition: service_started}}')}`;
    const { stack } = read(text, { files });
    expect(stack?.services.map(({ task }) => task.container.image)).toEqual(['postgres:17', 'nginx:1.27']);
    expect(stack?.secrets[0]?.data).toEqual(bytes('s3cret'));
    expect(stack?.stored.source).toBe(text);
    const missing = parseStack({ name: 'shop', text });
    expect(missing).toMatchObject({ ok: false, missing: ['db/.env', 'db/compose.yml'] });
    const twice = `include: [db/compose.yml]\nservices: {db: {image: mysql}}\n`;
    expect(container(read(twice, { files }))?.image).toBe('mysql');
  });

  test('skips a service until its profile is active', () => {
    const text = `${web('')}  debug: {image: busybox, profiles: [debug, test]}\n`;
    const off = read(text);
    expect(off.messages).toEqual([
      expect.stringMatching(/debug is skipped because its profile is not active; add debug or test/),
    ]);
    expect(off.stack).toMatchObject({ services: [{}] });
    const on = read(text, { variables: { COMPOSE_PROFILES: 'test' } });
    expect([on.messages, on.stack?.services.length, on.stack?.variables]).toEqual([
      [],
      2,
      ['COMPOSE_PROFILES'],
    ]);
  });
});

describe('editor and copy-paste artifacts', () => {
  test.each<[string, string, RegExp]>([
    ['an empty file', '', /at least one service/],
    [
      'a Markdown code fence',
      '```yaml\nservices: {}\n```\n',
      /^error 1:1 this line is a Markdown code fence/,
    ],
    ['a tab', 'services:\n\tweb:\n\t\timage: a\n', /^error 2:1 this line starts with a tab/],
    ['a zero-width space', 'services:\n  web:\u200B\n    image: a\n', /Unicode space.*retype it/],
    [
      'a zero-width space before a key',
      'services:\n  web:\n    \u200Bimage: a\n',
      /^error 3:5 .*invisible character.*retype it/,
    ],
  ])('reports %s with a specific message', (_name, text, message) => {
    expect(read(text).messages[0]).toMatch(message);
  });

  test('treats no-break spaces as spaces, except inside a value', () => {
    const text =
      'services:\n\u00A0 web:\u00A0\n    image:\u00A0a\u00A0\n    command:\n    -\u00A05\u00A0km\n';
    const { task } = read(text).stack?.services[0] ?? {};
    expect(task?.container).toMatchObject({ image: 'a', args: ['5\u00A0km'] });
  });

  test.each(['\r', '\r\n', '\n'])('ignores %j line endings and a byte-order mark', (end) => {
    const { messages } = read(`\uFEFF${web('colour: red').replaceAll('\n', end)}`);
    expect(messages).toEqual([expect.stringMatching(/^error 4:5 unknown key colour/)]);
  });

  test('accepts many aliases that are not an alias bomb', () => {
    const services = Array.from(
      { length: 900 },
      (_, index) => `  s${String(index)}: {<<: *base, labels: *labels}\n`,
    );
    const text = `x-a: &base {image: a}\nx-b: &labels {a: b}\nservices:\n${services.join('')}`;
    expect(read(text).stack?.services).toHaveLength(900);
  });
});

describe('keys that Compose prints unchanged', () => {
  test("escapes an application's own template, and rejects an invalid Swarm template", () => {
    const env = container(read(web('environment: ["A={{ .GatewayID }}", "B={{.Task.Slot}}"]')))?.env;
    expect(env).toEqual(['A={{"{{"}} .GatewayID }}', 'B={{.Task.Slot}}']);
    expect(container(read(web(`environment: ${JSON.stringify(env)}`)))?.env).toEqual(env);
    expect(read(web('environment: ["A={{.Task.Slto}}"]')).messages[0]).toMatch(
      'error 4:19 A is not a valid template',
    );
  });

  test('volumes_from and use_api_socket become mounts', () => {
    const text = `${web('volumes_from: [db:ro]\nuse_api_socket: true')}  db: {image: db, volumes: [data:/data]}\nvolumes: {data: }`;
    expect(container(read(text))?.mounts).toMatchObject([
      { source: 'shop_data', target: '/data', readOnly: true },
      { source: '/var/run/docker.sock' },
    ]);
    expect(read(text.replace('data:/data', '/data')).messages[0]).toMatch(
      'anonymous volumes cannot be shared',
    );
  });

  test('restart conditions and port ranges get their equivalent in a cluster', () => {
    const { stack } = read(
      web('deploy: {restart_policy: {condition: unless-stopped}}\nports: [8000-8010:80, "[::]:8000:80"]'),
    );
    expect(stack?.services[0]).toMatchObject({
      task: { restart: { condition: 'any' } },
      endpoint: { ports: [{ publishedPort: 8000, targetPort: 80 }] },
    });
  });
});

test('an empty file is copied with its directory', () => {
  const files = { 'pkg/__init__.py': bytes(''), 'pkg/a.py': bytes('a') };
  const parsed = read(web('volumes: [./pkg:/pkg:ro]'), { files });
  expect(parsed.messages).toEqual([]);
  expect(container(parsed)?.configs?.map(({ file }) => file.name)).toEqual(['/pkg/__init__.py', '/pkg/a.py']);
});

test('restart conditions that become any share one warning', () => {
  const services = ['any', 'always', 'unless-stopped'].map(
    (condition, index) =>
      `  s${String(index)}: {image: a, deploy: {restart_policy: {condition: ${condition}}}}`,
  );
  expect(read(['services:', ...services].join('\n')).messages).toEqual([
    expect.stringMatching(/^warning 3:.*treated as any; write condition: any \(also in s2\)$/),
  ]);
});

test('a date keeps its text, with or without a tag', () => {
  const parsed = read(web('environment:\n  A: !!timestamp 2001-12-14\n  B: 2001-12-14'));
  expect(container(parsed)?.env).toEqual(['A=2001-12-14', 'B=2001-12-14']);
});

test('a binary value is rejected, not dropped', () => {
  expect(read(web('environment:\n  A: !!binary aGVsbG8=')).messages).toEqual([
    'error 5:19 the tag !!binary is not supported; write the value as a quoted string',
  ]);
});

test.each([
  ['[3000, 3000/tcp, 53/udp]', '3000'],
  ['[3000, 3001]', undefined],
  ['[3000-3005]', undefined],
  ['{ a: b }', undefined],
])('with a domain, expose: %s gives the default port %s', (expose, port) => {
  const { stack, messages } = read(web(`expose: ${expose}\ndeploy: { labels: { skep.domain: a.test } }`));
  expect([messages, stack?.services[0]?.labels?.['skep.expose']]).toEqual([[], port]);
});
