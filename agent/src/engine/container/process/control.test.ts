import { describe, expect, test } from 'vitest';

import { INITIAL_STATE, type ContainerRecord } from '../../state/container-record.ts';
import { isTerminationSignal, removalError, requireRunning } from './control.ts';

type Status = ContainerRecord['state']['status'];

const record = (status: Status): ContainerRecord =>
  ({ id: 'c1', name: 'web', state: { ...INITIAL_STATE, status } }) as ContainerRecord;

test.each([
  [9, 'SIGTERM', true],
  [15, 'SIGTERM', true],
  [15, 'SIGQUIT', true],
  [1, 'SIGTERM', false],
  [1, 'SIGHUP', true],
  [10, 'SIGTERM', false],
  [28, 'SIGWINCH', true],
])('signal %i with the stop signal %s counts as termination: %s', (signal, stopSignal, expected) => {
  const effective = { stopSignal } as ContainerRecord['effective'];
  expect(isTerminationSignal(signal, { effective })).toBe(expected);
});

describe('container status checks', () => {
  test.each<[Status, string | undefined]>([
    ['created', undefined],
    ['exited', undefined],
    ['dead', undefined],
    ['running', 'container is running: stop the container before removing or force remove'],
    ['paused', 'container is paused and must be unpaused first'],
    ['restarting', 'container is restarting: stop the container before removing or force remove'],
  ])('removing a %s container without force reports: %s', (status, fault) => {
    const message = fault === undefined ? undefined : `cannot remove container "/web": ${fault}`;
    expect(removalError(record(status))?.message).toBe(message);
  });

  test.each<[Status, string]>([
    ['paused', 'Container c1 is already paused'],
    ['restarting', 'Container c1 is restarting, wait until the container is running'],
    ['exited', 'container c1 is not running'],
  ])('rejects a %s container where a running one is required', (status, message) => {
    expect(() => {
      requireRunning(record(status), 'is already paused');
    }).toThrow(message);
  });
});
