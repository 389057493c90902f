import { describe, expect, onTestFinished, test, vi } from 'vitest';

import type { DeploymentView, ServiceView } from '@skep/contract';
import { SwarmError, isSwarmError } from '@skep/kernel';

import type { Connection } from '../connection/connection.ts';
import { followChanges } from './follow.ts';

const aService = (name: string, change: Partial<ServiceView> = {}): ServiceView => ({
  id: name,
  version: 1,
  createdAtMs: 0,
  updatedAtMs: 0,
  specVersion: 2,
  spec: { name, task: { container: { image: 'x' } }, mode: { type: 'replicated', replicas: 1 } },
  tasks: { running: 1, desired: 1 },
  deploymentId: 'd',
  ...change,
});

type Result = Partial<DeploymentView>;
const RUNNING: Result = { state: 'inProgress', progress: [{ id: 'web', state: 'inProgress' }] };
const LIVE: Result = { state: 'live', liveAtMs: 1 };
const failure = { service: 'web', message: 'web: exit 1' };
const changes = (states: { [name: string]: DeploymentView['state'] }): DeploymentView['changes'] =>
  Object.entries(states).map(([name, state]) => ({
    kind: 'service',
    op: 'update',
    name,
    serviceId: name,
    state,
  }));
const waiting = (waitsFor: NonNullable<DeploymentView['waitsFor']>): Result => ({
  state: 'inProgress',
  waitsFor,
  progress: [{ id: 'web', state: 'inProgress', waitsFor }],
});

interface Scene {
  /** The responses about the result, one every 4 minutes. The last one repeats. */
  readonly results: readonly object[];
  readonly services?: readonly ServiceView[];
  readonly limitMs?: number;
}

async function follow({ results, services = [aService('web')], limitMs }: Scene) {
  let polls = 0;
  const spies = [
    vi.spyOn(performance, 'now').mockImplementation(() => polls * 240_000),
    vi.spyOn(process.stderr, 'write').mockReturnValue(true),
  ] as const;
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  const call = (operation: string, { params }: { params?: { service?: string } }): Promise<unknown> => {
    if (operation !== 'getDeployment' && operation !== 'getServiceResult') {
      return Promise.resolve(services.find(({ id }) => id === params?.service) ?? { items: [] });
    }
    const result = results[Math.min(polls, results.length - 1)];
    polls += 1;
    const base = { kind: 'stack', name: 'shop', revision: 3, changes: [] };
    return isSwarmError(result)
      ? Promise.reject(result)
      : Promise.resolve({
          ...(operation === 'getDeployment' ? { id: 'd', ...base } : { id: 'web' }),
          ...result,
        });
  };
  const connection = { client: { call } } as unknown as Connection;
  const error = await followChanges(connection, services, { isQuiet: false, limitMs }).then(
    () => undefined,
    (thrown: unknown) => thrown as SwarmError,
  );
  return { code: error?.code, message: error?.message, polls, stderr: spies[1].mock.calls.join('') };
}

test.each<[string, object[], string | undefined]>([
  ['is rolled back while its tasks run', [RUNNING, { state: 'rolledBack', failure }], 'failed_precondition'],
  ['was live before a later one', [{ state: 'superseded', liveAtMs: 1 }], undefined],
  ['never was live', [{ state: 'superseded' }], 'version_conflict'],
  [
    'fails at its deadline',
    [{ state: 'failed', failure: { ...failure, isOverdue: true } }],
    'failed_precondition',
  ],
  ['is removed with its service', [RUNNING, new SwarmError('not_found', 'gone')], 'not_found'],
  ['outlasts an election', [new SwarmError('unavailable', 'no leader'), LIVE], undefined],
  ['is paused by a user', [waiting('resume')], 'failed_precondition'],
  ['is stopped by a user', [waiting('start')], 'failed_precondition'],
  ['needs a repair', [waiting('repair')], 'failed_precondition'],
  ['seemed to need a repair', [waiting('repair'), LIVE], undefined],
  ['gets no traffic', [waiting('traffic')], 'deadline_exceeded'],
])('the record decides the exit code of a deployment that %s', async (_title, results, code) => {
  expect((await follow({ results })).code).toBe(code);
});

test.each<[object, string | undefined]>([
  [{ state: 'live' }, undefined],
  [{ state: 'failed', failure }, 'failed_precondition'],
  [{ state: 'failed', failure: { ...failure, isOverdue: true } }, 'deadline_exceeded'],
  [{ state: 'superseded' }, 'version_conflict'],
])('a change without a deployment ends as %j', async (result, code) => {
  const services = [aService('web', { deploymentId: undefined })];
  const results = [{ state: 'failed', failure, waitsFor: 'rollback' }, result];
  expect(await follow({ services, results })).toMatchObject({ code, polls: 2 });
});

test('a manager that lacks the route is not taken for a removal of the service', async () => {
  const error = new SwarmError('not_found', 'unknown API route', { details: { reason: 'unknown_route' } });
  expect((await follow({ results: [error] })).message).toBe(error.message);
});

const why = {
  code: 'service.unplaced',
  headline: 'No node satisfies the constraint.',
  next: 'Change the constraints.',
  command: 'swarm service update --constraint-rm gpu web',
};
const broken = aService('web', { tasks: { running: 0, desired: 1 }, slots: { healthy: 0, desired: 1 }, why });

test('a wait sets no separate deadline', async () => {
  const results = [...Array<Result>(5).fill(RUNNING), LIVE];
  const { code, stderr } = await follow({ results });
  expect(code).toBeUndefined();
  expect(stderr).toBe('web: 1/1 running\nweb: converged, 1/1 running\ndeployment d: live\n');
});

test.each([
  ['times out', RUNNING, 'deadline_exceeded', 'service web: timed out after 8m: 0/1 running'],
  [
    'fails',
    { state: 'failed', failure, changes: changes({ web: 'failed' }) },
    'failed_precondition',
    `service web: ${why.headline}`,
  ],
])('a wait that %s prints the remedy of the finding', async (_title, result, code, message) => {
  const outcome = await follow({ results: [result], services: [broken], limitMs: 480_000 });
  expect(outcome).toMatchObject({ code, message });
  expect(outcome.stderr).toContain(`web: ${why.next}\n  ${why.command}\n`);
});

test('the problem of a service that a live deployment does not depend on is a warning', async () => {
  const { code, stderr } = await follow({ results: [LIVE], services: [broken] });
  expect([code, stderr]).toEqual([undefined, `warning: service web: ${why.headline}\ndeployment d: live\n`]);
});

test('a wait succeeds when the deployment needs a promotion, or was saved to a stopped stack', async () => {
  expect(await follow({ results: [waiting('promotion')] })).toMatchObject({
    code: undefined,
    stderr: expect.stringContaining('run "swarm service promote web"') as string,
  });
  const services = [aService('web', { stopped: { by: 'ada', sinceMs: 0 } })];
  expect(await follow({ results: [waiting('start')], services })).toMatchObject({
    code: undefined,
    stderr: expect.stringContaining('web: saved but not started') as string,
  });
});

describe('a failed deployment of a stack', () => {
  const services = [aService('web'), aService('worker')];
  const failed = (rollback: DeploymentView['rollback'], state: Result['state'] = 'rolledBack'): Result => ({
    state,
    failure,
    rollback,
    changes: changes({ web: state, worker: 'live' }),
  });

  test('ends the wait for a job that hangs', async () => {
    const results = [{ ...failed(undefined, 'failed'), progress: [{ id: 'worker', state: 'inProgress' }] }];
    const { message, stderr } = await follow({ results, services });
    expect(message).toBe('service worker: not finished: 1/1 running\nservice web: exit 1');
    expect(stderr).toContain('deployment d: failed');
  });

  test('is followed until the stack is back, and then needs no other rollback', async () => {
    const running = { scope: 'stack', state: 'running', toRevision: 2 } as const;
    const results = [
      failed(running, 'failed'),
      failed({ ...running, deploymentId: 'r' }),
      failed({ ...running, deploymentId: 'r', state: 'complete' }),
    ];
    const { stderr, ...outcome } = await follow({ results, services });
    expect(outcome).toEqual({ code: 'failed_precondition', message: 'service web: exit 1', polls: 3 });
    expect(stderr).toMatch(/shop is rolling back to revision 2\n.*shop was rolled back to revision 2\n/s);
    expect(stderr).not.toMatch(/not rolled back|swarm stack rollback/);
  });

  test('reports a rollback that has failed', async () => {
    const rollback = { scope: 'stack', state: 'failed', toRevision: 2, message: 'no image' } as const;
    expect((await follow({ results: [failed(rollback)], services })).stderr).toContain(
      'the rollback of stack shop to revision 2 failed: no image',
    );
  });

  test('names the revision that reverts the services that were not rolled back', async () => {
    const results = [failed({ scope: 'services', state: 'complete', toRevision: 2 })];
    expect((await follow({ results, services })).stderr).toContain(
      'rolled back: web; not rolled back: worker ("swarm stack rollback --revision 2 shop" reverts',
    );
  });
});
