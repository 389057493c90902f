import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { globalTimers } from '@skep/kernel/testing';
import { type TaskState, type TaskStatus } from '@skep/model';
import type { AgentMessage } from '@skep/wire';

import { StatusReporter } from './status-reporter.ts';

type StatusMessage = Extract<AgentMessage, { t: 'status' }>;

const status = (state: TaskState): TaskStatus => ({ state, atMs: 1, message: '' });

class MemoryLog {
  readonly saved = new Map<string, TaskState>();
  readonly acked: string[] = [];
  saveStatuses(updates: readonly { taskId: string; status: TaskStatus }[]): void {
    updates.forEach((update) => this.saved.set(update.taskId, update.status.state));
  }
  markAcked(taskIds: readonly string[]): void {
    this.acked.push(...taskIds);
  }
}

let log: MemoryLog;
let sent: StatusMessage[];
let reporter: StatusReporter;
const states = (message: StatusMessage | undefined): string[] =>
  message?.updates.map(({ taskId, status: { state } }) => `${taskId}:${state}`) ?? [];

beforeEach(() => {
  vi.useFakeTimers();
  log = new MemoryLog();
  sent = [];
  reporter = new StatusReporter(
    log,
    (message) => {
      sent.push(message);
      return true;
    },
    globalTimers,
  );
});
afterEach(() => {
  reporter.stop();
  vi.useRealTimers();
});

describe('StatusReporter', () => {
  test('sends the latest state of each task, one batch at a time', () => {
    reporter.connected();
    reporter.report('a', status('accepted'));
    reporter.report('a', status('preparing'));
    reporter.report('a', status('running'));
    reporter.report('b', status('failed'));
    vi.runAllTimers();
    expect(sent.map(states)).toEqual([['a:running', 'b:failed']]);
    reporter.report('a', status('complete'));
    vi.runAllTimers();
    expect(sent).toHaveLength(1);
    reporter.acknowledged(1);
    expect(states(sent[1])).toEqual(['a:complete']);
    // The first acknowledgement does not cover the newer status of task a.
    expect(log.acked).toEqual(['b']);
    reporter.acknowledged(2);
    expect(log.acked).toEqual(['b', 'a']);
  });

  test('resends unacknowledged statuses in the next session, unless they are superseded', () => {
    reporter.connected();
    reporter.report('a', status('running'));
    reporter.report('b', status('running'));
    vi.runAllTimers();
    reporter.disconnected();
    reporter.report('a', status('failed'));
    vi.runAllTimers();
    expect(sent).toHaveLength(1);
    expect(log.saved.get('a')).toBe('failed');
    reporter.connected();
    expect(states(sent[1]).sort()).toEqual(['a:failed', 'b:running']);
  });

  test('ignores an acknowledgement from an earlier session', () => {
    reporter.connected();
    reporter.report('a', status('running'));
    vi.runAllTimers();
    reporter.disconnected();
    reporter.connected();
    reporter.acknowledged(1);
    expect(log.acked).toEqual([]);
  });

  test('skips intermediate states unless they last long', () => {
    reporter.connected();
    reporter.report('quick', status('preparing'));
    reporter.report('slow', status('preparing'));
    vi.advanceTimersByTime(50);
    reporter.report('quick', status('ready'));
    reporter.report('quick', status('starting'));
    vi.advanceTimersByTime(50);
    reporter.report('quick', status('running'));
    vi.advanceTimersByTime(1);
    expect(sent.map(states)).toEqual([['quick:running']]);
    // The other status is due, but a batch is in flight.
    vi.advanceTimersByTime(300);
    expect(sent).toHaveLength(1);
    reporter.acknowledged(1);
    expect(states(sent[1])).toEqual(['slow:preparing']);
  });

  test('sends all pending statuses when a session opens', () => {
    reporter.report('a', status('preparing'));
    reporter.connected();
    expect(sent.map(states)).toEqual([['a:preparing']]);
  });
});

test('reports the local data of a task', () => {
  reporter.report('t1', { ...status('running'), localData: ['/srv'] });
  reporter.connected();
  expect(sent.map(({ updates }) => updates[0]?.status.localData)).toEqual([['/srv']]);
});
