import { expect, test } from 'vitest';

import { MASKED_VALUE } from '@skep/contract';
import type { Labels, ServiceSpec } from '@skep/model';

import { planEffects } from './plan-effects.ts';

const specOf = (labels: Labels): ServiceSpec => ({
  name: 'web',
  labels: Object.fromEntries(Object.entries(labels).map(([key, value]) => [`skep.${key}`, value])),
  mode: { type: 'replicated', replicas: 1 },
  task: { container: { image: 'web' } },
});

const SITE = { domain: 'a.test', 'domain.port': '8000' };
const PRIVATE = { ...SITE, 'domain.allow': '10.0.0.0/8' };
const SCALED = { 'autoscale.max': '5', 'autoscale.cpu': '0.5' };

test.each<[Labels, Labels, string[]]>([
  [SITE, { ...SITE, domain: 'a.test, b.test/api' }, ['Domain b.test/api will be routed to port 8000.']],
  [SITE, { ...SITE, 'domain.port': '3000' }, ['The route of a.test will change, and use port 3000.']],
  [SITE, { 'domain-x': 'a.test', 'domain-x.port': '8000' }, []],
  [SITE, { ...SITE, 'domain.redirect-from': 'www.a.test' }, ['Domain www.a.test will redirect to a.test.']],
  [
    PRIVATE,
    SITE,
    ['The restriction domain.allow will be removed.', 'Domain a.test will accept clients from any address.'],
  ],
  [PRIVATE, {}, ['Domain a.test will no longer be routed to this service.']],
  [
    { ...SITE, 'domain.maintenance': 'true' },
    SITE,
    ['The restriction domain.maintenance will be removed.', 'Domain a.test will leave maintenance mode.'],
  ],
  [
    { ...SITE, 'domain.forward-auth': 'b.test', 'domain.forward-auth-path': '/' },
    SITE,
    [
      'The restriction domain.forward-auth will be removed.',
      'Domain a.test will no longer require forward authentication.',
    ],
  ],
  [SCALED, {}, ['Autoscaling will be turned off.']],
  [SCALED, { ...SCALED, 'autoscale.min': '1' }, []],
  [SCALED, { ...SCALED, 'autoscale.cpu': '1' }, ['The autoscaling policy will change (1 to 5 replicas).']],
  [{}, { schedule: '0 3 * * *' }, ['The job will run on the schedule 0 3 * * * (UTC).']],
  [{ schedule: '@daily' }, { schedule: 'manual' }, ['The job will run only on request.']],
  [{ 'image.watch': '5m' }, { 'image.watch': 'off' }, ['The image watch will be turned off.']],
  [
    { 'backup.before': 'dump' },
    { 'backup.before': '' },
    ['The command before each backup will no longer run.'],
  ],
  [{ standbys: '1' }, { standbys: '0' }, ['The volumes will no longer be replicated.']],
  [{}, { 'volume-size': '20g' }, ['The volumes of each task will be limited to 20g in total.']],
  [{}, { 'mesh.80': 'even' }, ['The setting mesh.80 will be "even".']],
  [
    { 'at-most-once': 'true' },
    { 'at-most-once': 'false' },
    ['The setting at-most-once will return to its default.'],
  ],
  [{ disposable: 'true' }, { disposable: 'no' }, ['The setting disposable will return to its default.']],
  [{}, { disposable: '' }, ['The setting disposable will be "true".']],
  [{ disposable: '' }, { disposable: 'true' }, []],
  [{}, { 'backup.timeout': '60m' }, []],
  [{}, { domains: 'a.test', builder: 'true', after: 'db' }, []],
])('%j to %j', (before, after, messages) => {
  expect(planEffects(specOf(before), specOf(after)).map(({ message }) => message)).toEqual(messages);
});

test('a backup command is not revealed', () => {
  expect(planEffects(undefined, specOf({ 'backup.after': 'login -psecret' }))).toEqual([
    {
      code: 'afterBackup.on',
      params: { name: 'backup.after', value: MASKED_VALUE },
      message: 'A command will run after each backup.',
    },
  ]);
});

test.each<[Labels, boolean, string]>([
  [{ expose: '3000' }, true, 'port 3000'],
  [{ expose: '3000' }, false, 'port 80'],
  [{}, true, 'the port that the image exposes, or to port 80'],
])('a route without a port, with %o and exposed ports %s', (labels, usesExposedPorts, port) => {
  const [effect] = planEffects(undefined, specOf({ domain: 'a.test', ...labels }), usesExposedPorts);
  expect(effect?.message).toBe(`Domain a.test will be routed to ${port}.`);
});
