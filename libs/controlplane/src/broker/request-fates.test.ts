import { describe, expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';

import { RequestFates } from './request-fates.ts';

describe('RequestOutcomes', () => {
  test('reports a request without an entry as not applied once a later term begins', async () => {
    const fates = new RequestFates();
    const request = fates.watch('r1', 4);
    fates.applied({ requestId: 'r2' });
    fates.reachedTerm(4);
    let told: string | undefined;
    const fate = request.fate().then((verdict) => (told = verdict));
    await Promise.resolve();
    expect(told).toBeUndefined();
    fates.reachedTerm(5);
    expect(await fate).toBe('notMade');
  });

  test('reports a request as applied even if its entry precedes the query', async () => {
    const fates = new RequestFates();
    const request = fates.watch('r1', 4);
    fates.applied({ requestId: 'r1' });
    fates.reachedTerm(5);
    expect(await request.fate()).toBe('made');
  });

  test('reports a request whose entry was rejected as not applied', async () => {
    const fates = new RequestFates();
    const request = fates.watch('r1', 4);
    fates.applied({ requestId: 'r1', error: new SwarmError('version_conflict', 'overtaken') });
    fates.reachedTerm(5);
    expect(await request.fate()).toBe('notMade');
  });

  test('reports an unknown outcome after a snapshot is restored', async () => {
    const fates = new RequestFates();
    const request = fates.watch('r1', 4);
    fates.restored();
    fates.reachedTerm(5);
    expect(await request.fate()).toBe('unknown');
  });

  test('resolves waiters with an unknown outcome when the watch ends', async () => {
    const fates = new RequestFates();
    const request = fates.watch('r1', 4);
    const fate = request.fate();
    request.end();
    expect(await fate).toBe('unknown');
  });
});
