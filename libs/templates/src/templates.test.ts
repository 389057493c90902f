import { describe, expect, test } from 'vitest';

import { UNCHANGED, parseStack, type StackSpecs } from '@skep/compose';

import {
  UNCHANGED_SECRET,
  TEMPLATES,
  defaultValues,
  defaultDataNode,
  isGenerated,
  missingParameters,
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
  ['nextcloud', 'entrypoint: [/cron.sh]'],
  ['n8n', ' N8N_WEBHOOK_URL:'],
  ['matomo', 'MATOMO_DATABASE_PASSWORD_FILE:'],
  ['gitea', 'GITEA__service__DISABLE_REGISTRATION: "false"'],
  ['gitea', 'ALLOWED_HOST_LIST: external,private'],
])('%s has the setting that its upstream documentation requires: %s', (name, setting) => {
  expect(TEMPLATES.find((template) => template.name === name)?.source).toContain(setting);
});

describe.each(TEMPLATES)('$name', (template) => {
  const defaults = defaultValues(template, { node: 'worker-1', randomBytes: fakeRandomBytes() });
  const examples = missingParameters(template, defaults).map(
    ({ name, example }) => [name, example ?? ''] as const,
  );
  const variables: Record<string, string> = { ...defaults, ...Object.fromEntries(examples) };
  const result = parseStack({ name: template.name, text: template.source, variables });

  test('parses without diagnostics', () => {
    expect(result.diagnostics).toEqual([]);
    expect(result.ok).toBe(true);
  });

  test('declares exactly the variables that it uses', () => {
    const used = result.ok ? result.stack.variables : [];
    expect(template.questions.map(({ name }) => name).toSorted()).toEqual([...used]);
  });

  test('pins its images and defines health checks', () => {
    for (const { task } of result.ok ? result.stack.services : []) {
      expect(task.container.image).toMatch(/:v?\d+\.\d+/);
      expect(task.container.healthcheck).toBeDefined();
    }
  });

  test('never runs two tasks on one volume', () => {
    const services = result.ok ? result.stack.services : [];
    const withVolumes = services.filter(({ task }) =>
      task.container.mounts?.some(({ type }) => type === 'volume'),
    );
    for (const { update, rollback, mode } of withVolumes) {
      expect([update?.order, rollback?.order]).not.toContain('start-first');
      expect(mode).toEqual({ type: 'replicated', replicas: 1 });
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

test('the marker of an unchanged secret equals that of the Compose parser', () => {
  expect(UNCHANGED_SECRET).toBe(UNCHANGED);
});

/** Returns the specs of a template deployed with its default values. */
function specsOf(name: string): StackSpecs | undefined {
  const template = TEMPLATES.find((candidate) => candidate.name === name);
  const variables =
    template === undefined ? {} : defaultValues(template, { node: 'a', randomBytes: fakeRandomBytes() });
  const result = parseStack({ name, text: template?.source ?? '', variables });
  return result.ok ? result.stack : undefined;
}

test('the default ports of all templates are distinct', () => {
  const ports = TEMPLATES.flatMap(({ questions }) => questions.filter(({ kind }) => kind === 'port'));
  const numbers = ports.map(({ fallback }) => fallback);
  expect(numbers).toEqual([...new Set(numbers)]);
});

test('Grafana has a panel for each metric, labelled by node name', () => {
  const stack = specsOf('grafana');
  const text = new TextDecoder().decode(stack?.configs.find(({ name }) => name === 'grafana_nodes')?.data);
  const panel = { type: 'timeseries', targets: [{ legendFormat: '{{nodename}}' }] };
  expect(JSON.parse(text)).toMatchObject({ uid: 'nodes', panels: [panel, panel, panel, panel] });
  const exporter = stack?.services.find(({ name }) => name === 'grafana_node');
  expect(exporter?.task.container.hostname).toBe('{{.Node.Hostname}}');
});
