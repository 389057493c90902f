import type { ServiceSpec, Task } from '@skep/model';
import {
  SlotExclusivityChecker,
  UpdateParallelismChecker,
  convergenceProblem,
} from '@skep/orchestrator/checkers';
import type { AppliedEntry, WriteTx } from '@skep/store';
import { describe, expect, test } from 'vitest';

import type { SimContainer } from '../swarm/sim-engine.ts';
import { AnytimeHealthyTaskStays } from './anytime-healthy-task-stays.ts';
import { LOST_FORMS, ScriptedHistory } from './testing/scripted-history.ts';

const container = { image: 'good:1' };
const PREPARED = { desiredState: 'ready', status: { state: 'ready', atMs: 0, message: '' } } as const;
const ADOPTED = { lostAtMs: undefined, desiredState: 'running' } as const;
const STOPPED = { lostAtMs: undefined, desiredState: 'shutdown' } as const;

describe('anytime_updatePolicyHolds', () => {
  /** Begins an update of three replicas, and takes the first one out of service. */
  function start(spec: Partial<ServiceSpec>): {
    history: ScriptedHistory;
    replace: (replica: number) => void;
  } {
    const checker = new UpdateParallelismChecker();
    const history = new ScriptedHistory(spec, (tx, events) => checker.onApplied(tx, events));
    const positionOf = (replica: number): Partial<Task> => ({
      slot: spec.mode?.type === 'global' ? 0 : replica,
      nodeId: `n${String(replica)}`,
    });
    const replace = (replica: number): void => {
      history.task(`new${String(replica)}`, { ...positionOf(replica), ...PREPARED });
      history.task(`old${String(replica)}`, STOPPED);
    };
    [1, 2, 3].forEach((replica) => history.task(`old${String(replica)}`, positionOf(replica)));
    history.release('good:2');
    replace(1);
    return { history, replace };
  }

  test.each<[string, Partial<ServiceSpec>]>([
    ['a global service', { mode: { type: 'global' } }],
    ['a constraint', { task: { container, placement: { constraints: ['node.id!=n9'] } } }],
    ['a per-node limit', { task: { container, placement: { maxReplicasPerNode: 1 } } }],
  ])('applies to %s', (_what, spec) => {
    expect(() => start(spec).replace(2)).toThrow('2 slots of app are unavailable');
  });

  test('applies to a disconnected node, whose tasks keep their traffic', () => {
    const { history, replace } = start({});
    history.node('n2', 'disconnected');
    expect(() => replace(2)).toThrow('2 slots of app are unavailable');
  });

  test.each(LOST_FORMS)('does not count a node that a global service has lost (%j)', (lost) => {
    const { history, replace } = start({ mode: { type: 'global' } });
    history.task('new1', lost);
    replace(2);
    expect(() => replace(3)).toThrow('2 slots of app are unavailable');
  });
});

describe('anytime_slotRunsOne', () => {
  function start(spec: Partial<ServiceSpec> = {}): {
    history: ScriptedHistory;
    run: (id: string) => void;
    checker: SlotExclusivityChecker;
  } {
    const checker = new SlotExclusivityChecker();
    const history = new ScriptedHistory(spec, (tx, events) => checker.onApplied(tx, events));
    const run = (id: string): void => {
      history.task(id, { nodeId: id === 'original' ? 'n1' : 'n2' });
      checker.onStarted(id);
    };
    run('original');
    return { history, run, checker };
  }

  test.each(LOST_FORMS)('counts an adopted task again (%j)', (lost) => {
    const { history, run, checker } = start();
    history.node('n1', 'down');
    history.task('original', lost);
    history.task('replacement', { nodeId: 'n2' });
    history.node('n1', 'ready');
    history.task('original', ADOPTED);
    // Its node has not received the removal yet.
    run('replacement');
    checker.onEnded('replacement');
    expect(() => run('next')).toThrow('tasks next and original all run');
  });

  test('allows an overlap for a domain only where start-first is the default', () => {
    const labels = { 'skep.domain': 'app.example.com' };
    expect(() => start({ labels }).run('next')).toThrow('tasks next and original all run');
    const { history, run } = start({ labels });
    history.put('service', 'app', { prefersStartFirst: true });
    expect(() => run('next')).not.toThrow();
  });

  test('counts a task again when its node has reconnected', () => {
    const { history, run } = start();
    history.node('n1', 'disconnected');
    history.node('n1', 'ready');
    expect(() => run('next')).toThrow('tasks next and original all run');
  });

  test('counts the task of a removed slot until it has ended', () => {
    const { history, run } = start();
    history.task('original', { desiredState: 'remove' });
    expect(() => run('next')).toThrow('tasks next and original all run');
  });

  test('allows no third task during a drain', () => {
    const { history, run } = start({ update: { order: 'start-first' } });
    history.node('n1', 'ready', 'drain');
    run('replacement');
    history.release('good:2');
    expect(() => run('next')).toThrow('tasks next and original and replacement all run');
  });

  test('allows no overlap after a change to stop-first', () => {
    const { history, run, checker } = start({ update: { order: 'start-first' } });
    run('second');
    checker.onEnded('second');
    history.release('good:2', { update: { order: 'stop-first' } });
    history.settle();
    expect(() => run('next')).toThrow('tasks next and original all run');
  });

  test('allows no overlap in an update because of the rollback order', () => {
    const { history, run } = start({ rollback: { order: 'start-first' } });
    history.release('good:2');
    expect(() => run('next')).toThrow('tasks next and original all run');
  });
});

describe('eventually_servicesConverge', () => {
  test('rejects an old image in a task that claims the current version', () => {
    const history = new ScriptedHistory({});
    history.task('task');
    expect(convergenceProblem(history.tx)).toBeUndefined();
    history.task('task', { spec: { container: { image: 'good:0' } } });
    expect(convergenceProblem(history.tx)).toBe('service app has outdated tasks');
  });

  test('finds a task that is outdated in a rarely used setting', () => {
    const history = new ScriptedHistory({ task: { container: { ...container, user: 'app' } } });
    history.task('task', { specVersion: 0, spec: { container }, networks: [] });
    expect(convergenceProblem(history.tx)).toBe('service app has outdated tasks');
  });

  test.each(LOST_FORMS)('does not count a lost task as a replica (%j)', (lost) => {
    const history = new ScriptedHistory({});
    history.task('task', lost);
    expect(convergenceProblem(history.tx)).toBe('service app has 0 running and 0 wanted tasks of 1');
  });
});

describe('anytime_healthyTaskStays', () => {
  /** Runs two tasks in a slot, and returns a function that stops the first. With `drained`, its node is drained. */
  function stopAfter(
    original: Partial<Task>,
    replacement: Partial<Task>,
    drained?: Partial<ServiceSpec>,
  ): () => void {
    const checker = new AnytimeHealthyTaskStays(false);
    const history = new ScriptedHistory(drained ?? {}, (tx, events) =>
      checker.onApplied(tx, { events } as AppliedEntry),
    );
    const containerOf = (taskId: string): SimContainer => ({ taskId, state: 'running' }) as SimContainer;
    history.task('original', original);
    history.task('replacement', { nodeId: 'n2', ...replacement });
    ['original', 'replacement'].forEach((id) => checker.onContainer(containerOf(id)));
    history.node('n1', 'ready', drained === undefined ? 'active' : 'drain');
    checker.onPass(history.tx as WriteTx);
    history.task('original', STOPPED);
    return () => checker.onStopping(containerOf('original'));
  }

  test('lets a start-first drain stop a task early only if its replacement fits on no node', () => {
    const spec = { update: { order: 'start-first' } } as const;
    const status = { state: 'pending', atMs: 0, message: '', err: 'no suitable node' } as const;
    expect(stopAfter({}, { ...PREPARED, status }, spec)).not.toThrow();
    expect(stopAfter({}, PREPARED, {})).not.toThrow();
    expect(stopAfter({}, PREPARED, spec)).toThrow('no replacement served');
  });

  test.each(LOST_FORMS)('does not take a lost replacement for one that serves (%j)', (lost) => {
    expect(stopAfter(lost, {})).not.toThrow();
    expect(stopAfter(lost, lost)).toThrow('no replacement served');
  });

  test('does not accept the claim that a matching node is excluded', () => {
    const status = { state: 'running', atMs: 0, message: '', reason: { code: 'sched.constraint' } } as const;
    const spec = { container, placement: { constraints: ['node.id!=n1'] } };
    expect(stopAfter({ status, spec }, PREPARED)).not.toThrow();
    expect(stopAfter({ status }, PREPARED)).toThrow('no replacement served');
  });
});
