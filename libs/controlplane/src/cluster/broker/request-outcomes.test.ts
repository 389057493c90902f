import { describe, expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';

import { RequestOutcomes } from './request-outcomes.ts';

describe('RequestOutcomes', () => {
  test('reports a request without an entry as not applied once a later term begins', async () => {
    const outcomes = new RequestOutcomes();
    const request = outcomes.watch('r1', 4);
    outcomes.applied({ requestId: 'r2' });
    outcomes.reachedTerm(4);
    let reported: string | undefined;
    const outcome = request.outcome().then((result) => (reported = result));
    await Promise.resolve();
    expect(reported).toBeUndefined();
    outcomes.reachedTerm(5);
    expect(await outcome).toBe('notApplied');
  });

  test('reports a request as applied even if its entry precedes the query', async () => {
    const outcomes = new RequestOutcomes();
    const request = outcomes.watch('r1', 4);
    outcomes.applied({ requestId: 'r1' });
    outcomes.reachedTerm(5);
    expect(await request.outcome()).toBe('applied');
  });

  test('reports a request whose entry was rejected as not applied', async () => {
    const outcomes = new RequestOutcomes();
    const request = outcomes.watch('r1', 4);
    outcomes.applied({ requestId: 'r1', error: new SwarmError('version_conflict', 'overtaken') });
    outcomes.reachedTerm(5);
    expect(await request.outcome()).toBe('notApplied');
  });

  test('reports an unknown outcome after a snapshot is restored', async () => {
    const outcomes = new RequestOutcomes();
    const request = outcomes.watch('r1', 4);
    outcomes.restored();
    outcomes.reachedTerm(5);
    expect(await request.outcome()).toBe('unknown');
  });

  test('resolves waiters with an unknown outcome when the watch ends', async () => {
    const outcomes = new RequestOutcomes();
    const request = outcomes.watch('r1', 4);
    const outcome = request.outcome();
    request.end();
    expect(await outcome).toBe('unknown');
  });
});
