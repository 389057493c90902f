import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const ALERTS = join(ROOT, 'apps/manager/monitoring/alerts.yaml');
const ALERTS_TEST = ALERTS.replace(/yaml$/, 'test.yaml');
const alerts = readFileSync(ALERTS, 'utf8');
const dashboard = JSON.parse(readFileSync(join(ALERTS, '../dashboard.json'), 'utf8')) as {
  readonly panels: readonly {
    readonly id: number;
    readonly title: string;
    readonly targets: readonly { readonly expr: string }[];
  }[];
};
const expressions = dashboard.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr));

const isMissing = spawnSync('promtool', ['--version']).error !== undefined;
const SKIP_REASON = 'promtool is not installed: apt-get install prometheus';
const dir = mkdtempSync(join(tmpdir(), 'skep-rules-'));
let metrics = '';

beforeAll(async () => {
  const server = await TestApiServer.start(new FakeCluster().first);
  metrics = (await server.request('GET', '/metrics', { headers: await server.bearer('viewer') })).text;
  await server.stop();
});

afterAll(() => {
  rmSync(dir, { recursive: true, force: true });
});

function promtool(args: readonly string[], input = ''): string {
  const { stdout, stderr, status } = spawnSync('promtool', args, { input, encoding: 'utf8' });
  return `${stdout}${stderr}ended with ${String(status)}`;
}

test('the alert rules and the dashboard use only exported metrics', () => {
  const exported = new Set([...metrics.matchAll(/^# TYPE (\w+)/gm)].map(([, name = '']) => name));
  const referenced = [alerts, ...expressions].flatMap((text) => text.match(/\b(skep|process)_\w+/g) ?? []);
  const names = new Set(referenced.map((name) => name.replace(/_(bucket|count|sum)$/, '')));
  expect(names.size).toBeGreaterThan(15);
  expect([...names].filter((name) => !exported.has(name))).toEqual([]);
  expect(new Set(dashboard.panels.map(({ id }) => id)).size).toBe(dashboard.panels.length);
});

test('promtool accepts the metrics', ({ skip }) => {
  skip(isMissing, SKIP_REASON);
  // prom-client's metric names are unconventional, but Node.js dashboards depend on them.
  const output = promtool(['check', 'metrics'], metrics).split('\n');
  expect(output.filter((line) => !/^(nodejs|process)_/.test(line)).join('\n')).toMatch(
    /^\s*ended with [03]$/,
  );
});

test('promtool accepts the alert rules, and each rule passes its unit tests', ({ skip }) => {
  skip(isMissing, SKIP_REASON);
  expect(promtool(['check', 'rules', ALERTS])).toContain('ended with 0');
  expect(promtool(['test', 'rules', ALERTS_TEST])).toContain('ended with 0');
  const tested = readFileSync(ALERTS_TEST, 'utf8');
  const names = [...alerts.matchAll(/- alert: (\w+)/g)].map(([, name = '']) => name);
  expect(names.filter((name) => !tested.includes(`alertname="${name}"`))).toEqual([]);
});

test('promtool accepts the documented Prometheus configuration', ({ skip }) => {
  skip(isMissing, SKIP_REASON);
  const page = readFileSync(join(ROOT, 'docs/operations/monitoring.md'), 'utf8');
  const file = join(dir, 'prometheus.yaml');
  writeFileSync(file, /```yaml\n(.*?)```/s.exec(page)?.[1] ?? 'no example');
  expect(promtool(['check', 'config', '--syntax-only', file])).toContain('ended with 0');
});

test('promtool accepts every dashboard query', ({ skip }) => {
  skip(isMissing, SKIP_REASON);
  const rules = expressions.map((expr, index) => ({
    record: `panel:${String(index)}`,
    expr: expr.replaceAll('$__rate_interval', '5m').replaceAll('$job', 'skep'),
  }));
  const file = join(dir, 'panels.yaml');
  writeFileSync(file, JSON.stringify({ groups: [{ name: 'panels', rules }] }));
  expect(promtool(['check', 'rules', file])).toContain(`${String(rules.length)} rules found`);
});
