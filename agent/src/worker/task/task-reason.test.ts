import { describe, expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';
import type { Task } from '@skep/model';

import { translateRuntimeError } from '../../engine/container/process/runtime-errors.ts';
import { startFailureReason, outOfMemoryReason, engineErrorReason, unhealthyReason } from './task-reason.ts';

function taskOf(image: string, memoryBytes?: number): Task {
  const limits = memoryBytes === undefined ? {} : { resources: { limits: { memoryBytes } } };
  return { spec: { container: { image }, ...limits } } as Task;
}

describe('engineErrorReason', () => {
  test.each([
    ['not_found', 'web:1', 'image.notfound', 'docker.io'],
    ['not_found', 'team/web:1', 'image.notfound', 'docker.io'],
    ['unauthenticated', 'registry.example.net/web', 'image.auth', 'registry.example.net'],
    ['unavailable', 'localhost:5000/web', 'image.network', 'localhost:5000'],
    ['resource_exhausted', 'localhost/web', 'image.ratelimit', 'localhost'],
  ] as const)('maps %s for %s', (code, image, reason, registry) => {
    expect(engineErrorReason(new SwarmError(code, 'no'), 'prepare', taskOf(image))).toEqual({
      code: reason,
      params: { ref: image, registry },
    });
  });

  test('names a command that the image does not have', () => {
    const engine = new SwarmError('failed_precondition', 'crun: executable file `nosuch` not found in $PATH');
    const error = translateRuntimeError(engine, 'nosuch') as SwarmError;
    expect(engineErrorReason(error, 'start', taskOf('web'))).toEqual({
      code: 'start.command',
      params: { cmd: 'nosuch' },
    });
  });

  test('prefers a reason in the error details over the error code', () => {
    const details = { reason: 'start.mount', params: { src: '/srv/data' } };
    const error = new SwarmError('not_found', 'bind source path does not exist: /srv/data', { details });
    expect(engineErrorReason(error, 'prepare', taskOf('web'))).toEqual({
      code: 'start.mount',
      params: { src: '/srv/data' },
    });
  });

  test('keeps the truncated message of an unclassified error', () => {
    const reason = engineErrorReason(new SwarmError('internal', 'x'.repeat(900)), 'start', taskOf('web'));
    expect(reason.code).toBe('start.runtime');
    expect(reason.params?.['why']).toHaveLength(200);
  });
});

test('includes the memory limit in an OOM reason, if there is one', () => {
  expect(outOfMemoryReason(taskOf('web', 64 * 1024 ** 2)).params?.['limit']).toMatch(/^64/);
  expect(outOfMemoryReason(taskOf('web'))).toEqual({ code: 'run.oom' });
});

test('includes the last line of the last probe in an unhealthy reason', () => {
  const probe = (output: string) => ({ startedAtMs: 0, finishedAtMs: 1, exitCode: 1, output });
  const log = [probe('older'), probe('trying\nconnection refused\n\n')];
  expect(unhealthyReason({ status: 'unhealthy', failingStreak: 3, log })).toEqual({
    code: 'run.health',
    params: { n: '3', last: 'connection refused' },
  });
  expect(unhealthyReason(undefined)).toEqual({ code: 'run.health' });
});

test('maps start failure exit codes to reasons', () => {
  expect([127, 126, 128].map((code) => startFailureReason(code, 'why').code)).toEqual([
    'start.command',
    'start.permission',
    'start.runtime',
  ]);
});
