import { expect, test } from 'vitest';

import type { DeploymentRow } from '../../live/rows.ts';
import type { SummarisedService } from '../../live/summaries.ts';
import type { StackSummary } from '../stacks/use-stacks.ts';
import { applicationsOf, totalTraffic } from './applications.ts';

const service = (name: string, family: string, stack?: string) =>
  ({
    service: { id: `id-${name}`, spec: { name } },
    summary: { stack, state: { family } },
  }) as SummarisedService;
const deployment = (targetId: string, sequence: number) =>
  ({ id: String(sequence), targetId, sequence }) as DeploymentRow;

const web = service('shop_web', 'ok', 'shop');
const shop = { name: 'shop', services: [web], state: { family: 'ok' } } as unknown as StackSummary;
const services = [service('api', 'go'), web, service('tick', 'warn'), service('zoo', 'bad')];

test('lists stacks and the services of no stack, problems first, and an update does not move a row', () => {
  const names = applicationsOf([shop], services, []).map(({ kind, name }) => `${kind} ${name}`);
  expect(names).toEqual(['service zoo', 'service tick', 'service api', 'stack shop']);
});

test('a service has its newest deployment, and only its row changes with it', () => {
  const before = applicationsOf([shop], services, [deployment('id-zoo', 1)]);
  const after = applicationsOf([shop], services, [deployment('id-zoo', 1), deployment('id-zoo', 2)]);
  expect(after[0]?.deployment?.sequence).toBe(2);
  expect(after.map((each, at) => each === before[at])).toEqual([false, true, true, true]);
});

test('traffic is the sum of the measured routes, and unknown without a measurement', () => {
  const route = (requestsPerSecond: number, serverErrorsPerSecond: number) => ({
    usage: { atMs: 1, intervalMs: 1, requestsPerSecond, serverErrorsPerSecond, clientErrorsPerSecond: 5 },
  });
  expect(totalTraffic([route(30, 0), {}, route(10, 10)])).toEqual({ requestsPerSecond: 40, errorRate: 0.25 });
  expect(totalTraffic([route(0, 0)])).toEqual({ requestsPerSecond: 0, errorRate: 0 });
  expect(totalTraffic([{}])).toBeUndefined();
});
