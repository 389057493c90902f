import { mask } from '@skep/contract';
import { hostRequirementsOf, type Labels, type ServiceSpec } from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import { settingsOn } from '@skep/model/settings';
import { specChange } from '@skep/orchestrator';
import { expect, test } from 'vitest';

import { StackCluster } from './testing/stack-cluster.ts';

const SAMPLES = [
  '/srv',
  'a.test',
  '2',
  '5m',
  '30s',
  '1/s',
  '<p>',
  '10.0.0.1',
  'https://a.test',
  'UTC',
  'red',
  '1g',
];

const specOf = (labels: Labels): ServiceSpec => ({
  name: 'web',
  labels,
  mode: { type: 'replicated', replicas: 1 },
  task: { container: { image: 'web', mounts: [{ type: 'bind', source: '/srv/data', target: '/data' }] } },
});

test.each(settingsOn('service'))('%s behaves as it is declared', (label, setting) => {
  const samples = setting.type.words?.filter((word) => word !== setting.default) ?? SAMPLES;
  const text = samples.find((each) => setting.type.parse(each).ok);
  expect(text, 'add a valid value to SAMPLES').toBeDefined();
  const spec = specOf({ [label]: text ?? '' });
  expect(specChange(specOf({}), spec)).toBe(setting.replacesTasks === true ? 'replace' : 'in-place');
  expect(hostRequirementsOf(spec).find(({ path }) => path === `labels.${label}`)?.right).toBe(
    setting.permission,
  );
  expect(mask(spec).labels?.[label] !== text).toBe(setting.isSensitive === true);
});

test('the command of a restore drill is masked', () => {
  expect(JSON.stringify(mask(specOf({ 'skep.backup.check': 'login -psecret' })))).not.toContain('psecret');
});

test('a route has the declared defaults', () => {
  const defaults = settingsOn('service').flatMap(([label, { default: text }]) =>
    text === undefined ? [] : [[label, text] as const],
  );
  const labels = { 'skep.domain': 'a.test' };
  expect(routesOf({ labels: { ...labels, ...Object.fromEntries(defaults) } })).toEqual([
    { ...routesOf({ labels })[0], timeoutMs: 300_000 },
  ]);
});

test('mistakes that released versions accepted deploy with a warning at their line', async () => {
  const source = `services:
  web:
    image: web:1
    labels: {skep.concurrent-writes: "true"}
    volumes: [data:/data]
    deploy:
      labels:
        - team=shop
        - skep.domains=a.test
volumes:
  data: {labels: {skep.disposible: "true"}}
`;
  const { plan } = await new StackCluster().request({ source });
  expect(plan.warnings.filter(({ code }) => code === 'invalid_label')).toMatchObject([
    {
      line: 9,
      column: 11,
      message: 'shop_web: label skep.domains: unknown label; did you mean skep.domain?',
    },
    { line: 4, message: expect.stringContaining('has no effect on a container') },
    { message: expect.stringContaining('did you mean skep.disposable?') },
  ]);
});

const nested = (domain: string) => ({
  source: `services:\n  web:\n    image: web:1\n    x-skep:\n      domain:\n        ${domain}`,
});

test('a change from labels to x-skep changes no service', async () => {
  const cluster = new StackCluster();
  await cluster.deploy({
    services: { web: { image: 'web:1', deploy: { labels: { 'skep.update.deadline': '5m' } } } },
  });
  const { plan } = await cluster.deploy({
    services: { web: { image: 'web:1', 'x-skep': { update: { deadline: '5m' } } } },
  });
  expect(plan.actions.filter(({ op }) => op !== 'keep')).toEqual([]);
});

test('an error of the cluster names the line under x-skep', async () => {
  await expect(new StackCluster().request(nested('port: 80'))).rejects.toThrow(/has no domain.*\(line 6\)/);
});
