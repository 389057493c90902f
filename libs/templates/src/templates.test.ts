import { describe, expect, test } from 'vitest';

import { parseStack, type StackSpecs } from '@skep/compose';

import {
  TEMPLATES,
  defaultValues,
  defaultDataNode,
  isGenerated,
  isValidDomain,
  missingParameters,
  selectVariant,
} from './index.ts';
import { SECRET_LENGTH, generateSecret } from './parameters.ts';

/** Returns a deterministic replacement for `randomBytes` that yields different bytes on each call. */
function fakeRandomBytes(): (count: number) => Uint8Array {
  let next = 0;
  return (count) => Uint8Array.from({ length: count }, () => (next += 37) % 256);
}

test('there are at least 12 templates, sorted by name', () => {
  const names = TEMPLATES.map(({ name }) => name);
  expect(names.length).toBeGreaterThanOrEqual(12);
  expect(names).toEqual([...new Set(names)].toSorted());
});

test.each([
  ['nextcloud', 'user: www-data\n    entrypoint: [php, -f, /var/www/html/cron.php]'],
  ['n8n', ' N8N_WEBHOOK_URL:'],
  ['matomo', 'MATOMO_DATABASE_PASSWORD_FILE:'],
  ['gitea', 'GITEA__service__DISABLE_REGISTRATION: "true"'],
  ['gitea', 'ALLOWED_HOST_LIST: external,private'],
])('%s has the setting that its upstream documentation requires: %s', (name, setting) => {
  expect(TEMPLATES.find((template) => template.name === name)?.source).toContain(setting);
});

test('periodic work uses a schedule, not a loop or a cron daemon', () => {
  const looping = TEMPLATES.filter(({ source }) => /\b(?:sleep|crond|cron\.sh)\b/.test(source));
  expect(looping.map(({ name }) => name)).toEqual([]);
});

const DOMAIN = { HTTPS_DOMAIN: 'app.test' };

const IMPLICIT_VARIABLES = ['COMPOSE_PROJECT_NAME', 'STACK_IMAGES'];

const PORT = { PORT: '15432' };

const VARIANTS = TEMPLATES.flatMap((template) => [
  { title: template.name, template, given: {} },
  ...(template.sourceWithPort === undefined
    ? []
    : [{ title: `${template.name} with a port`, template: selectVariant(template, PORT), given: PORT }]),
  ...(template.withDomain === undefined
    ? []
    : [
        { title: `${template.name} with a domain`, template: selectVariant(template, DOMAIN), given: DOMAIN },
      ]),
]);

/**
 * The data of each template, as `SERVICE VOLUME:PATH`. Deployed stacks keep their data only if these entries stay the
 * same, so add entries but never change one.
 */
const DATA: Readonly<Record<string, readonly string[]>> = {
  caddy: ['caddy data:/data'],
  gitea: ['gitea data:/data'],
  grafana: ['grafana charts:/var/lib/grafana', 'prometheus samples:/prometheus'],
  matomo: ['db db:/var/lib/mysql', 'web site:/var/www/html'],
  n8n: ['n8n data:/home/node/.n8n'],
  nextcloud: ['cron files:/var/www/html', 'db db:/var/lib/postgresql/data', 'web files:/var/www/html'],
  postgres: ['db data:/var/lib/postgresql/data', 'dump dumps:/dumps'],
  'postgres-ha': [
    'db data-{{.Task.Slot}}:/var/lib/postgresql/data',
    'dump dumps:/dumps',
    'etcd etcd-{{.Task.Slot}}:/var/lib/etcd',
  ],
  redis: ['redis data:/data'],
  rustfs: ['rustfs data:/data'],
  'uptime-kuma': ['kuma data:/app/data'],
  vaultwarden: ['vaultwarden data:/data'],
  // The page is a config.
  website: [],
  wordpress: ['db db:/var/lib/mysql', 'web site:/var/www/html'],
};

const PLAIN_FILES = 'plain files; the service "db" dumps the database';
const DUMPS = 'the volume holds dumps, and only a complete one has its final name';
const NO_SQLITE_CLIENT = 'the image has no SQLite client; SQLite recovers from the journal in the same copy';

/** Services with data but no backup command, and why the copy of their frozen volume is enough. */
const WITHOUT_BACKUP_COMMAND: Readonly<Record<string, string>> = {
  caddy_caddy: 'certificates and keys are plain files',
  grafana_grafana: NO_SQLITE_CLIENT,
  grafana_prometheus:
    'Prometheus replays its write-ahead log; a snapshot would need the unauthenticated admin API',
  matomo_web: PLAIN_FILES,
  n8n_n8n: NO_SQLITE_CLIENT,
  nextcloud_cron: PLAIN_FILES,
  nextcloud_web: PLAIN_FILES,
  postgres_dump: DUMPS,
  'postgres-ha_db': 'the service "dump" dumps the primary, whichever task that is',
  'postgres-ha_dump': DUMPS,
  'postgres-ha_etcd': 'Patroni creates its state again',
  rustfs_rustfs: 'objects are files, and the image has no dump program',
  wordpress_web: PLAIN_FILES,
};

describe.each(VARIANTS)('$title', ({ template, given }) => {
  const defaults = {
    ...defaultValues(template, { node: 'worker-1', randomBytes: fakeRandomBytes() }),
    ...given,
  };
  const examples = missingParameters(template, defaults).map(
    ({ name, example }) => [name, example ?? ''] as const,
  );
  const variables: Record<string, string> = { ...defaults, ...Object.fromEntries(examples) };
  const result = parseStack({ name: template.name, text: template.source, variables });

  test('parses without diagnostics, and declares whether it needs a build', () => {
    expect(result.diagnostics.map(({ code, message }) => code ?? message)).toEqual(
      template.buildsImage ? ['not_built'] : [],
    );
    expect(result.ok).toBe(true);
  });

  test('declares exactly the variables that it uses', () => {
    const used = result.ok ? result.stack.variables.filter((name) => !IMPLICIT_VARIABLES.includes(name)) : [];
    const declared = template.questions.filter(({ name, isOptional }) => !isOptional || name in given);
    expect(declared.map(({ name }) => name).toSorted()).toEqual([...used]);
  });

  test('pins its images and defines health checks', () => {
    for (const { task, labels } of result.ok ? result.stack.services : []) {
      expect(task.container.image).toMatch(/:v?\d+\.\d+/);
      // The exit code is the health of a scheduled job.
      expect(task.container.healthcheck ?? labels?.['skep.schedule']).toBeDefined();
    }
  });

  test('limits the duration of its scheduled jobs', () => {
    for (const { labels = {} } of result.ok ? result.stack.services : []) {
      expect('skep.schedule.timeout' in labels).toBe('skep.schedule' in labels);
    }
  });

  test('never runs two tasks on one volume', () => {
    const services = result.ok ? result.stack.services : [];
    const withVolumes = services.filter(({ task }) =>
      task.container.mounts?.some(({ type }) => type === 'volume'),
    );
    for (const { update, rollback } of withVolumes) {
      expect([update?.order, rollback?.order]).not.toContain('start-first');
    }
    const hasSharedVolume = ({ task }: (typeof services)[number]) =>
      task.container.mounts?.some(
        ({ type, source }) => type === 'volume' && !source?.includes('{{.Task.Slot}}'),
      );
    for (const { mode } of services.filter(hasSharedVolume)) {
      expect([
        { type: 'replicated', replicas: 1 },
        { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 },
      ]).toContainEqual(mode);
    }
  });

  const volumes = (result.ok ? result.stack.services : []).flatMap((service) =>
    (service.task.container.mounts ?? [])
      .filter(({ type }) => type !== 'tmpfs')
      .map((mount) => ({ service, ...mount })),
  );
  const data = volumes.filter(({ target }) => target !== '/backup');

  test('keeps its data in the same named volumes, on the node in NODE if it has one', () => {
    const entries = data.map(({ service, source = '', target }) =>
      `${service.name} ${source}:${target}`.replaceAll(`${template.name}_`, ''),
    );
    expect(entries.toSorted()).toEqual(DATA[template.name]);
    for (const { service, type } of volumes) {
      expect(type).toBe('volume');
      expect(service.task.placement?.constraints).toEqual(
        'NODE' in variables ? ['node.hostname == worker-1'] : undefined,
      );
    }
  });

  test('has a backup command for its data, or a reason to have none', () => {
    for (const { name, labels = {} } of data.map(({ service }) => service)) {
      expect('skep.backup.before' in labels, name).toBe(!(name in WITHOUT_BACKUP_COMMAND));
    }
  });

  test('writes its dumps to a volume, stops at the first error, and deletes them afterwards', () => {
    for (const service of result.ok ? result.stack.services : []) {
      const { 'skep.backup.before': before = '', 'skep.backup.after': after = '' } = service.labels ?? {};
      const hasVolume = volumes.some((volume) => volume.service === service && volume.target === '/backup');
      const [written, deleted] = [before, after].map(
        (command) => new Set(command.match(/\/backup\/[\w.]+/g)),
      );
      expect(hasVolume, service.name).toBe(before !== '');
      expect(written?.size !== 0, service.name).toBe(hasVolume);
      expect(deleted).toEqual(written);
      // Outside of a substitution, these operators would hide an exit code.
      expect(before.replaceAll(/\$\([^)]*\)/g, '')).not.toMatch(/[;|\n]/);
    }
  });

  test('reads secrets only into variables, because arguments are visible in the process list', () => {
    for (const { name, labels = {}, task } of result.ok ? result.stack.services : []) {
      const { command = [], args = [], healthcheck } = task.container;
      const hooks = [labels['skep.backup.before'], labels['skep.backup.after']];
      const scripts = [...command, ...args, ...(healthcheck?.test ?? []), ...hooks].join('\n');
      expect(scripts.replaceAll(/(?:^|\s)\w+="\$\([^)]+\)"/g, ''), name).not.toContain('/run/secrets');
    }
  });

  test('does not store the values of its secrets', () => {
    const stored = JSON.stringify(result.ok ? [result.stack.stored, result.stack.services] : []);
    for (const { name } of template.questions.filter(isGenerated)) {
      expect(variables[name]).toHaveLength(SECRET_LENGTH);
      expect(stored).not.toContain(variables[name]);
    }
  });
});

test('generateSecret rejects bytes that would cause modulo bias', () => {
  let calls = 0;
  const secret = generateSecret((count) => new Uint8Array(count).fill((calls += 1) === 1 ? 255 : 0));
  expect(secret).toBe('A'.repeat(SECRET_LENGTH));
});

test('the default data node is a schedulable worker, or else a manager', () => {
  const node = (hostname: string, role: string, availability: string, state = 'ready') => ({
    spec: { role, availability },
    status: { state },
    description: { hostname },
  });
  const manager = node('m', 'manager', 'active');
  expect(
    defaultDataNode([manager, node('a', 'worker', 'drain'), node('b', 'worker', 'active', 'down')]),
  ).toBe('m');
  expect(defaultDataNode([manager, node('c', 'worker', 'active')])).toBe('c');
  expect(defaultDataNode([])).toBeUndefined();
});

/** Returns the specs of a template deployed with its default values. */
function specsOf(name: string, given: Readonly<Record<string, string>> = {}): StackSpecs | undefined {
  const found = TEMPLATES.find((candidate) => candidate.name === name);
  const template = found === undefined ? undefined : selectVariant(found, given);
  const variables =
    template === undefined ? {} : defaultValues(template, { node: 'a', randomBytes: fakeRandomBytes() });
  const result = parseStack({ name, text: template?.source ?? '', variables: { ...variables, ...given } });
  return result.ok ? result.stack : undefined;
}

test('the default ports of all templates are distinct', () => {
  const ports = TEMPLATES.flatMap(({ questions }) => questions.filter(({ kind }) => kind === 'port'));
  const numbers = ports.flatMap(({ fallback }) => fallback ?? []);
  expect(numbers).toEqual([...new Set(numbers)]);
});

test.each(TEMPLATES.filter(({ category }) => category === 'database'))(
  '$name publishes a port only on request',
  ({ name }) => {
    const published = (given: Record<string, string>) =>
      specsOf(name, given)?.services.flatMap(({ endpoint }) => endpoint?.ports ?? []);
    expect(published({})).toEqual([]);
    expect(published({ PORT: '' })).toEqual([]);
    expect(published(PORT)).toMatchObject([{ publishedPort: 15432 }]);
  },
);

test('every application with accounts has a generated password', () => {
  const others = TEMPLATES.filter(({ questions }) => !questions.some(({ kind }) => kind === 'password'));
  expect(others.map(({ name }) => name)).toEqual(['caddy', 'website']);
});

test('a generated password has a digit, which n8n requires', () => {
  const letters = [Uint8Array.from({ length: SECRET_LENGTH }, (_, index) => index)];
  const next = fakeRandomBytes();
  const randomBytes = (count: number) => letters.pop() ?? next(count);
  const n8n = TEMPLATES.find(({ name }) => name === 'n8n')!;
  expect(defaultValues(n8n, { node: 'a', randomBytes })['PASSWORD']).toMatch(/\d/);
});

test('Grafana has a panel for each metric, labelled by node name', () => {
  const stack = specsOf('grafana');
  const text = new TextDecoder().decode(stack?.configs.find(({ name }) => name === 'grafana_nodes')?.data);
  const panel = { type: 'timeseries', targets: [{ legendFormat: '{{nodename}}' }] };
  expect(JSON.parse(text)).toMatchObject({ uid: 'nodes', panels: [panel, panel, panel, panel] });
  const exporter = stack?.services.find(({ name }) => name === 'grafana_node');
  expect(exporter?.task.container.hostname).toBe('{{.Node.Hostname}}');
});

describe('with a domain', () => {
  const APPLICATIONS = [
    ['gitea', 'gitea', '3000', 'GITEA__server__ROOT_URL=https://app.test/'],
    ['grafana', 'grafana', '3000', 'GF_SERVER_ROOT_URL=https://app.test/'],
    ['matomo', 'web', '80', ''],
    ['n8n', 'n8n', '5678', 'N8N_WEBHOOK_URL=https://app.test/'],
    ['nextcloud', 'web', '80', 'OVERWRITECLIURL=https://app.test'],
    ['rustfs', 'rustfs', '9000', ''],
    ['uptime-kuma', 'kuma', '3001', ''],
    ['vaultwarden', 'vaultwarden', '80', 'DOMAIN=https://app.test'],
    ['website', 'web', '80', ''],
    ['wordpress', 'web', '80', "define('WP_HOME', 'https://app.test');"],
  ] as const;

  test.each(APPLICATIONS)(
    '%s routes to %s:%s instead of publishing that port',
    (name, service, port, url) => {
      const routed = specsOf(name, DOMAIN)?.services.filter(
        ({ labels }) => labels?.['skep.domain'] !== undefined,
      );
      expect(routed).toMatchObject([
        { name: `${name}_${service}`, labels: { 'skep.domain': 'app.test', 'skep.domain.port': port } },
      ]);
      const [spec] = routed ?? [];
      expect((spec?.task.container.env ?? []).join('\n')).toContain(url);
      expect((spec?.endpoint?.ports ?? []).map(({ targetPort }) => targetPort)).toEqual(
        name === 'gitea' ? [22] : [],
      );
    },
  );

  test('every template with such a variant is checked above', () => {
    const names = TEMPLATES.filter(({ withDomain }) => withDomain !== undefined).map(({ name }) => name);
    expect(names).toEqual(APPLICATIONS.map(([name]) => name));
  });

  test('proxies and databases have no such variant', () => {
    const others = TEMPLATES.filter(({ withDomain }) => withDomain === undefined);
    expect(others.map(({ name }) => name)).toEqual(['caddy', 'postgres', 'postgres-ha', 'redis']);
    others.forEach((template) => expect(selectVariant(template, DOMAIN)).toBe(template));
  });

  test('an empty domain selects the Compose file without routes, and is not a missing parameter', () => {
    for (const template of TEMPLATES) {
      const variant = selectVariant(template, { HTTPS_DOMAIN: '' });
      expect(variant.source).toBe(template.source);
      expect(variant.source).not.toContain('skep.domain');
      expect(missingParameters(variant, {})).toEqual(template.questions.filter((each) => !each.isOptional));
    }
  });

  test('the domain must be one host name', () => {
    expect(['', 'Git.example.com'].filter(isValidDomain)).toHaveLength(2);
    expect(
      ['*.a.test', 'a.test/git', 'a.test,b.test', 'https://a.test', "a'b"].filter(isValidDomain),
    ).toEqual([]);
  });
});
