import { expect, test } from 'vitest';

import { SwarmError } from '@skep/kernel';

import type { ForwardedRequest } from './channel-messages.ts';
import { OUTCOME_TIMEOUT_MS, Forwarder } from './forwarder.ts';
import { RequestOutcomes } from './request-outcomes.ts';

const LOST = new SwarmError('unavailable', 'the leader changed', { details: { isSent: true } });

/**
 * Returns a forwarder that loses the leader right after sending a request. Its timers fire only when a test calls them.
 */
function newForwarder(): {
  readonly forwarder: Forwarder;
  readonly outcomes: RequestOutcomes;
  readonly sent: ForwardedRequest[];
  readonly waits: Map<number, () => void>;
} {
  const outcomes = new RequestOutcomes();
  const sent: ForwardedRequest[] = [];
  const waits = new Map<number, () => void>();
  const link = {
    forward: (request: ForwardedRequest): Promise<never> => {
      sent.push(request);
      return Promise.reject(LOST);
    },
  };
  const timers = {
    after: (delayMs: number, run: () => void): (() => void) => {
      waits.set(delayMs, run);
      return () => {
        waits.delete(delayMs);
      };
    },
  };
  const forwarder = new Forwarder({ link, outcomes, term: () => 4, newId: () => 'made-up' }, timers);
  return { forwarder, outcomes, sent, waits };
}

const REQUEST: ForwardedRequest = { method: 'POST', path: '/api/v1/configs', headers: { a: 'b' } };

/** Flushes pending promise callbacks. */
const settled = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

test('generates a request ID if the caller has none, and sends it to the leader', async () => {
  const { forwarder, outcomes, sent, waits } = newForwarder();
  const outcome = expect(forwarder.forward(REQUEST)).rejects.toMatchObject({
    message:
      'lost the connection to the leader before it responded; the change was applied at least in part, so check the current state before retrying',
  });
  await settled();
  const requestId = sent[0]?.headers['x-request-id'] ?? 'none was sent';
  outcomes.applied({ requestId });
  outcomes.reachedTerm(5);
  await outcome;
  expect(sent).toEqual([{ ...REQUEST, headers: { a: 'b', 'x-request-id': 'made-up' } }]);
  expect(waits.size).toBe(0);
});

test("preserves the caller's request ID", async () => {
  const { forwarder, outcomes, sent } = newForwarder();
  const outcome = expect(
    forwarder.forward({ ...REQUEST, headers: { 'x-request-id': 'r1' } }),
  ).rejects.toMatchObject({ details: { isSent: false } });
  await settled();
  outcomes.reachedTerm(5);
  await outcome;
  expect(sent[0]?.headers).toEqual({ 'x-request-id': 'r1' });
});

test('times out while waiting for the outcome of an in-doubt request', async () => {
  const { forwarder, waits } = newForwarder();
  const outcome = expect(forwarder.forward(REQUEST)).rejects.toMatchObject({
    code: 'unavailable',
    message:
      'lost the connection to the leader before it responded; the change may or may not have been applied, so check the current state before retrying',
    details: {},
  });
  await settled();
  waits.get(OUTCOME_TIMEOUT_MS)?.();
  await outcome;
});
