import { describe, expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';
import type { Task } from '@skep/model';

import { translateRuntimeError } from '../engine/container/process/runtime-errors.ts';
import { neverRanReason, outOfMemoryReason, refusalReason, unhealthyReason } from './task-reason.ts';

function taskOf(image: string, memoryBytes?: number): Task {
  const limits = memoryBytes === undefined ? {} : { resources: { limits: { memoryBytes } } };
  return { spec: { container: { image }, ...limits } } as Task;
}

describe('what the engine refused', () => {
  test.each([
    ['not_found', 'web:1', 'image.notfound', 'docker.io'],
    ['not_found', 'team/web:1', 'image.notfound', 'docker.io'],
    ['unauthenticated', 'registry.example.net/web', 'image.auth', 'registry.example.net'],
    ['unavailable', 'localhost:5000/web', 'image.network', 'localhost:5000'],
    ['resource_exhausted', 'localhost/web', 'image.ratelimit', 'localhost'],
  ] as const)('%s of %s', (code, image, reason, registry) => {
    expect(refusalReason(new SwarmError(code, 'no'), 'prepare', taskOf(image))).toEqual({
      code: reason,
      params: { ref: image, registry },
    });
  });

  test('a program the image lacks is named', () => {
    const engine = new SwarmError('failed_precondition', 'crun: executable file `nosuch` not found in $PATH');
    const error = translateRuntimeError(engine, 'nosuch') as SwarmError;
    expect(refusalReason(error, 'start', taskOf('web'))).toEqual({
      code: 'start.command',
      params: { cmd: 'nosuch' },
    });
  });

  test('a reason that comes with the error wins over its code', () => {
    const details = { reason: 'start.mount', params: { src: '/srv/data' } };
    const error = new SwarmError('not_found', 'bind source path does not exist: /srv/data', { details });
    expect(refusalReason(error, 'prepare', taskOf('web'))).toEqual({
      code: 'start.mount',
      params: { src: '/srv/data' },
    });
  });

  test('what nobody classified keeps its words, shortened', () => {
    const reason = refusalReason(new SwarmError('internal', 'x'.repeat(900)), 'start', taskOf('web'));
    expect(reason.code).toBe('start.runtime');
    expect(reason.params?.['why']).toHaveLength(200);
  });
});

test('a container that ran out of memory names its limit, where it had one', () => {
  expect(outOfMemoryReason(taskOf('web', 64 * 1024 ** 2)).params?.['limit']).toMatch(/^64/);
  expect(outOfMemoryReason(taskOf('web'))).toEqual({ code: 'run.oom' });
});

test('an unhealthy container quotes the last line of its last probe', () => {
  const probe = (output: string) => ({ startedAtMs: 0, finishedAtMs: 1, exitCode: 1, output });
  const log = [probe('older'), probe('trying\nconnection refused\n\n')];
  expect(unhealthyReason({ status: 'unhealthy', failingStreak: 3, log })).toEqual({
    code: 'run.health',
    params: { n: '3', last: 'connection refused' },
  });
  expect(unhealthyReason(undefined)).toEqual({ code: 'run.health' });
});

test('exit codes of the engine say what could not be run', () => {
  expect([127, 126, 128].map((code) => neverRanReason(code, 'why').code)).toEqual([
    'start.command',
    'start.permission',
    'start.runtime',
  ]);
});
