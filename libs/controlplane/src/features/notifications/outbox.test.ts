import { setImmediate } from 'node:timers/promises';

import { SwarmError } from '@skep/kernel';
import type { QueuedMessage } from '@skep/model';
import { expect, test } from 'vitest';

import { Outbox } from './outbox.ts';

const MINUTE = 60_000;

/** An outbox with a channel that can be down, and a manual clock. */
class Fixture {
  nowMs = 0;
  isDown = true;
  error = new Error('no answer');
  readonly log: string[] = [];
  readonly failures: string[] = [];
  stored: QueuedMessage[] = [];
  readonly box = new Outbox({
    send: ({ channel, id }) => {
      this.log.push(`${channel} ${id} ${String(Math.round(this.nowMs / MINUTE))}`);
      return this.isDown ? Promise.reject(this.error) : Promise.resolve();
    },
    stored: () => this.stored,
    clock: { nowMs: () => 0, monotonicMs: () => this.nowMs },
    onFinished: () => undefined,
    onFailure: (channel, error) => {
      this.failures.push(`${channel}: ${error}`);
    },
  });

  put(id: string): void {
    this.stored.push({ id, channel: 'team', body: '' });
    this.box.tick();
  }

  async pass(minutes: number): Promise<void> {
    for (const endMs = this.nowMs + minutes * MINUTE; this.nowMs < endMs; this.nowMs += 10_000) {
      this.box.tick();
      await setImmediate();
    }
  }
}

test('a message that some recipients received is reported, and not sent again', async () => {
  const fixture = new Fixture();
  fixture.error = new SwarmError('failed_precondition', 'rejected bob', { details: { isPartlySent: true } });
  fixture.put('a');
  await fixture.pass(20);
  expect([fixture.log, fixture.failures]).toEqual([['team a 0'], ['team: rejected bob']]);
  expect(fixture.box.statusOf('team')).toMatchObject({ waiting: 0, error: 'rejected bob' });
});

test('retries a failing channel with backoff, and reports the failure once', async () => {
  const fixture = new Fixture();
  fixture.put('a');
  await fixture.pass(20);
  expect(fixture.log.map((line) => Number(line.split(' ')[2]))).toEqual([0, 0, 1, 6]);
  expect(fixture.failures).toEqual(['team: no answer']);
  expect(fixture.box.statusOf('team')).toMatchObject({ waiting: 1, error: 'no answer' });
  fixture.isDown = false;
  fixture.put('b');
  await fixture.pass(5);
  expect(fixture.log.slice(4).map((line) => line.split(' ')[1])).toEqual(['a', 'b']);
  expect(fixture.box.statusOf('team')).toEqual({ waiting: 0, sentAtMs: expect.any(Number) as number });
});

test.each([
  ['drops a message that the receiver keeps rejecting', 'failed_precondition', 1],
  ['keeps the messages of an unreachable receiver', 'unavailable', 2],
] as const)('%s', async (_title, code, waiting) => {
  const fixture = new Fixture();
  fixture.error = new SwarmError(code, 'failed');
  fixture.put('a');
  fixture.put('b');
  await fixture.pass(120);
  expect(fixture.box.statusOf('team').waiting).toBe(waiting);
});

test('retries at once when a channel is updated, and stops when it is removed', async () => {
  const fixture = new Fixture();
  fixture.put('a');
  await fixture.pass(2);
  const before = fixture.log.length;
  fixture.box.reset('team', true);
  fixture.box.tick();
  expect(fixture.log).toHaveLength(before + 1);
  await setImmediate();
  fixture.stored = [];
  fixture.box.reset('team', false);
  await fixture.pass(90);
  expect(fixture.log).toHaveLength(before + 1);
});
