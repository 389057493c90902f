import { setImmediate } from 'node:timers/promises';

import { SwarmError } from '@skep/kernel';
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
  readonly box = new Outbox({
    send: (channel, { id }) => {
      this.log.push(`${channel} ${id} ${String(Math.round(this.nowMs / MINUTE))}`);
      return this.isDown ? Promise.reject(this.error) : Promise.resolve();
    },
    nowMs: () => this.nowMs,
    onFailure: (channel, error) => {
      this.failures.push(`${channel}: ${error}`);
    },
  });

  put(id: string): void {
    this.box.enqueue('team', {
      id,
      atMs: this.nowMs,
      notice: { state: 'held', severity: 'error', items: [] },
    });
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

test('queues at most 50 messages, and drops a message after its last retry', async () => {
  const fixture = new Fixture();
  for (let index = 0; index < 60; index += 1) {
    fixture.put(String(index));
  }
  expect(fixture.box.statusOf('team').waiting).toBe(50);
  await fixture.pass(90);
  expect(fixture.box.statusOf('team').waiting).toBe(49);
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
  fixture.box.reset('team', false);
  await fixture.pass(90);
  expect(fixture.log).toHaveLength(before + 1);
});
