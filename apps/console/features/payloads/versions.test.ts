import { expect, test } from 'vitest';

import type { SecretRow, ServiceRow } from '../../live/rows.ts';
import {
  allUsers,
  groupVersions,
  isInProgress,
  nextToUpdate,
  planRotation,
  stepOf,
  type StepState,
} from './versions.ts';

const secret = (name: string, createdAtMs: number, former?: string) =>
  ({
    id: name,
    createdAtMs,
    spec: { name, ...(former === undefined ? {} : { labels: { 'skep.former': former } }) },
  }) as unknown as SecretRow;
const service = (name: string, secretId: string, state?: string) =>
  ({
    id: name,
    spec: { name, task: { container: { secrets: [{ secretId }] } } },
    ...(state === undefined ? {} : { updateStatus: { state } }),
  }) as unknown as ServiceRow;

test('groups former versions under the newest, each with its services', () => {
  const payloads = [secret('pw.1', 1, 'pw'), secret('pw', 3), secret('pw.2', 2, 'pw'), secret('x.1', 1, 'x')];
  const services = [service('web', 'pw'), service('api', 'pw.1')];
  const groups = groupVersions('secret', payloads, services);
  expect(groups.map(({ payload }) => payload.id)).toEqual(['pw', 'x.1']);
  expect(groups[0]?.former.map(({ payload, users }) => [payload.id, users.length])).toEqual([
    ['pw.2', 0],
    ['pw.1', 1],
  ]);
  expect(groups[0] === undefined ? [] : allUsers(groups[0]).map(({ id }) => id)).toEqual(['api', 'web']);
});

test.each([
  ['waiting', service('a', 'pw.1'), false],
  // The status is from an earlier update.
  ['waiting', service('a', 'pw.1', 'rollback_completed'), false],
  ['updating', service('a', 'pw', 'updating'), true],
  ['done', service('a', 'pw', 'completed'), true],
  ['done', service('a', 'pw'), false],
  ['stopped', service('a', 'pw', 'paused'), true],
  ['stopped', service('a', 'pw.1', 'rollback_started'), true],
  ['gone', undefined, true],
] as const)('derives the step state %s', (state, row, wasUpdated) => {
  expect(stepOf('secret', 'pw', { service: row, wasUpdated })).toBe(state);
});

test('updates one service at a time and stops after a failed update', () => {
  const steps = (...states: readonly ReturnType<typeof stepOf>[]) =>
    states.map((state, key) => ({ key, state }));
  expect(nextToUpdate(steps('done', 'waiting', 'waiting'))).toBe(1);
  expect(nextToUpdate(steps('gone', 'updating', 'waiting'))).toBeUndefined();
  expect(nextToUpdate(steps('stopped', 'waiting'))).toBeUndefined();
  expect(nextToUpdate(steps('done', 'done'))).toBeUndefined();
});

test.each([
  [true, ['updating', 'waiting']],
  [true, ['waiting']],
  // The last update completes without the console.
  [false, ['done', 'updating']],
  [false, ['stopped', 'waiting']],
  [false, ['done', 'gone']],
  [false, []],
] as const)('in progress is %s for the steps %j', (expected, states: readonly StepState[]) => {
  expect(isInProgress(states.map((state) => ({ state })))).toBe(expected);
});

test("the plan lists the new version and each service's restarted tasks", () => {
  const { actions, impact } = planRotation('secret', 'pw', [
    { name: 'web', tasks: 3 },
    { name: 'api', tasks: 2 },
  ]);
  expect(actions.map(({ op, name }) => `${op} ${name}`)).toEqual(['create pw', 'update web', 'update api']);
  expect(impact.tasksRestarted).toBe(5);
});
