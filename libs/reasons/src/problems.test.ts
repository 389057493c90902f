import { describe, expect, test } from 'vitest';

import { explainReason, type Reason, type Why } from './explain.ts';
import type { NodeFacts, ServiceFacts, TaskFacts } from './facts.ts';
import { LANGUAGES, type Language } from './languages.ts';
import { nodeProblem, serviceProblem, taskCause, taskProblem } from './problems.ts';
import { quorumLossReason } from './quorum.ts';
import { summarise } from './service-state.ts';

const NOW = 1_000_000_000;

function explain(finding: Reason | undefined, language: Language = 'en'): Why | undefined {
  const reader = { texts: LANGUAGES[language], time: (atMs: number) => `-${String((NOW - atMs) / 1000)}s` };
  return finding === undefined ? undefined : explainReason(finding, reader);
}

function task(status: Partial<TaskFacts['status']>, part: Partial<TaskFacts> = {}): TaskFacts {
  return {
    id: 't1',
    version: 1,
    createdAtMs: NOW - 90_000,
    updatedAtMs: NOW,
    serviceId: 's',
    serviceName: 'web',
    slot: 1,
    nodeId: 'n1',
    image: 'web:1',
    specVersion: 1,
    status: { state: 'running', atMs: NOW - 60_000, message: '', ...status },
    desiredState: 'running',
    networks: [],
    ...part,
  };
}

function node(id: string, part: Partial<NodeFacts> = {}): NodeFacts {
  return {
    id,
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    spec: { role: 'worker', availability: 'active', name: `host-${id}` },
    status: { state: 'ready', addr: '10.0.0.1' },
    ...part,
  };
}

const manager = (id: string, reachability: 'reachable' | 'unreachable'): NodeFacts =>
  node(id, { manager: { raftId: 1, addr: '', reachability, isLeader: false } });

const nodes = [node('n1'), node('n2', { status: { state: 'down', addr: '', sinceMs: NOW - 5_000 } })];
const nodeOf = (id: string): NodeFacts | undefined => nodes.find((each) => each.id === id);
const explainTask = (each: TaskFacts, language?: Language): Why | undefined =>
  explain(taskProblem(each, nodeOf, NOW), language);

describe('a task', () => {
  test('has no problem if it is running or was shut down', () => {
    expect(explainTask(task({}))).toBeUndefined();
    expect(explainTask(task({ state: 'shutdown' }, { desiredState: 'shutdown' }))).toBeUndefined();
  });
  test('reports its crash loop in lists, unless it has a more specific reason', () => {
    const loop = { count: 9, sinceMs: NOW - 50_000, lastMs: NOW, exitCode: 3 };
    const codeOf = (each: TaskFacts, nowMs = NOW) => taskCause(each, nodeOf, nowMs).code;
    expect(codeOf(task({}, { loop }))).toBe('run.loop');
    expect(codeOf(task({ state: 'ready', reason: { code: 'run.crashloop' } }, { loop }))).toBe('run.loop');
    expect(codeOf(task({ state: 'pending', reason: { code: 'sched.constraint' } }, { loop }))).toBe(
      'sched.constraint',
    );
    expect(codeOf(task({}, { loop, nodeId: 'n2' }))).toBe('task.lost');
    expect(codeOf(task({}, { loop }), NOW + 600_000)).toBe('engine.unknown');
  });
  test('that failed reports the cause, the time and the next step', () => {
    const failed = task({ state: 'failed', reason: { code: 'run.exit', params: { code: '3' } } });
    expect(explainTask(failed)).toEqual({
      code: 'run.exit',
      headline: 'The container exited with code 3.',
      sinceMs: NOW - 60_000,
      next: 'Check the logs for the cause.',
      command: 'swarm service logs --tail 50 web',
    });
    expect(explainTask(failed, 'fr')?.headline).toBe('Le conteneur s’est arrêté avec le code 3.');
  });
  test('that is pending reports its creation time, and suggests adding a missing label', () => {
    const reason = { code: 'sched.constraint', params: { constraint: 'node.labels.disk==nvme' } };
    const waiting = task({ state: 'pending', reason }, { nodeId: undefined });
    expect(explainTask(waiting)).toMatchObject({
      headline: 'No node satisfies the constraint node.labels.disk==nvme.',
      sinceMs: NOW - 90_000,
      command: 'swarm node update --label-add disk=nvme NODE',
    });
    expect(explainTask(task({ state: 'pending' }, { nodeId: undefined }))?.headline).toBe(
      'Waiting to be scheduled on a node.',
    );
  });
  test('gets no suggested command with shell metacharacters', () => {
    const reason = { code: 'sched.constraint', params: { constraint: 'node.labels.disk==$(reboot)' } };
    expect(explainTask(task({ state: 'pending', reason }, { nodeId: undefined }))?.command).toBeUndefined();
  });
  test('on a node that is down is lost', () => {
    expect(explainTask(task({}, { nodeId: 'n2' }))).toMatchObject({
      headline: 'host-n2 is unreachable, so the state of the task is unknown.',
      sinceMs: NOW - 5_000,
    });
  });
  test('that is running in a crash loop has a problem', () => {
    const loop = { count: 5, sinceMs: NOW - 40_000, lastMs: NOW - 1_000, exitCode: 0 };
    expect(explainTask(task({}, { loop }))?.headline).toBe(
      'Exited 5 times since -40s, most recently with code 0.',
    );
  });
  test('with an unknown reason code falls back to the raw error', () => {
    const unknownCode = task({ state: 'failed', err: 'flux too low', reason: { code: 'run.flux' } });
    expect(explainTask(unknownCode)?.headline).toBe('The node reported: flux too low');
    const silent = task({ state: 'failed', reason: { code: 'run.flux' } });
    expect(explainTask(silent)?.headline).toBe('The task stopped, and its node reported no reason.');
  });
});

describe('a service', () => {
  const service = (part: Partial<ServiceFacts> = {}): ServiceFacts => ({
    id: 's',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    spec: {
      name: 'web',
      task: { container: { image: 'web:1' } },
      mode: { type: 'replicated', replicas: 1 },
    },
    specVersion: 1,
    ...part,
  });
  const explainService = (subject: ServiceFacts, tasks: readonly TaskFacts[]): Why | undefined =>
    explain(serviceProblem(subject, summarise(subject, tasks, nodeOf, NOW), nodeOf));
  const failed = task({ state: 'failed', reason: { code: 'run.oom', params: { limit: '64 MiB' } } });

  test('that is healthy has no problem', () => {
    expect(explainService(service(), [task({})])).toBeUndefined();
  });
  test('that is down reports the cause and next step of its failed task', () => {
    expect(explainService(service(), [failed])).toEqual({
      code: 'service.down',
      headline: 'Down, 0 of 1 running. Out of memory: the container exceeded its limit of 64 MiB.',
      sinceMs: NOW - 60_000,
      next: 'Raise the memory limit of web, or reduce its memory usage.',
      command: 'swarm service update --limit-memory BYTES web',
    });
  });
  test('whose task waits for a host port names the port', () => {
    const waiting = task({ state: 'starting', reason: { code: 'start.port', params: { port: '80' } } });
    expect(explainService(service(), [waiting])?.headline).toContain('Port 80 is already in use on host-n1.');
  });
  test('whose update paused after failures suggests a rollback', () => {
    const updateStatus = { state: 'paused', startedAtMs: NOW - 9_000, message: '' } as const;
    expect(explainService(service({ updateStatus }), [failed])).toMatchObject({
      code: 'service.paused',
      command: 'swarm service rollback web',
    });
  });
  test('whose update was paused manually suggests resuming it', () => {
    for (const [state, headline, next] of [
      ['paused', 'Update paused by ada.', 'Resume the update, or roll back.'],
      ['rollback_paused', 'Rollback paused by ada.', 'Resume the rollback.'],
    ] as const) {
      const message = `${state === 'paused' ? 'update' : 'rollback'} paused by user:ada`;
      const updateStatus = { state, startedAtMs: NOW, message, pausedBy: 'user:ada' };
      expect(explainService(service({ updateStatus }), [task({})])).toMatchObject({
        headline,
        next,
        command: 'swarm service resume web',
      });
    }
  });
});

describe('nodes and managers', () => {
  test('a node that is down reports since when', () => {
    expect(explain(nodeProblem(nodes[1]!, nodes))).toMatchObject({
      headline: 'Node host-n2 is down.',
      sinceMs: NOW - 5_000,
    });
    expect(nodeProblem(nodes[0]!, nodes)).toBeUndefined();
  });
  test('an unreachable manager reports the remaining fault tolerance', () => {
    const three = [manager('a', 'reachable'), manager('b', 'reachable'), manager('c', 'unreachable')];
    expect(explain(nodeProblem(three[2]!, three))?.headline).toBe(
      'Manager host-c is unreachable. The cluster cannot tolerate another manager failure.',
    );
    const five = [...three, manager('d', 'reachable'), manager('e', 'reachable')];
    expect(explain(nodeProblem(five[2]!, five))?.headline).toMatch(/Remaining fault tolerance: 1\.$/);
  });
  test('quorum loss names the unreachable managers, if there are any', () => {
    const loss = { sinceMs: 0, observer: 'a', managers: 3, reachable: 1, unreachable: ['b', 'c'] };
    expect(explain(quorumLossReason(loss))?.headline).toMatch(/a has lost quorum: it cannot reach b, c/);
    expect(explain(quorumLossReason({ ...loss, unreachable: [] }))?.headline).toMatch(/a has no leader/);
  });
});

describe('failover', () => {
  const host = (status: Partial<NodeFacts['status']>): NodeFacts =>
    node('n1', { status: { state: 'down', addr: '', sinceMs: NOW - 5_000, ...status } });
  const web: ServiceFacts = {
    id: 's',
    version: 1,
    createdAtMs: 0,
    updatedAtMs: 0,
    specVersion: 1,
    spec: { name: 'web', task: { container: { image: 'web:1' } }, mode: { type: 'replicated', replicas: 1 } },
  };
  const explainWeb = (current: TaskFacts, on: NodeFacts, ...history: TaskFacts[]): Why | undefined => {
    const lookup = (id: string) => (id === on.id ? on : undefined);
    return explain(serviceProblem(web, summarise(web, [current, ...history], lookup, NOW), lookup));
  };
  const pending = (code: string): TaskFacts =>
    task(
      { state: 'pending', reason: { code, params: { node: 'host-n1' } } },
      { nodeId: undefined, createdAtMs: NOW },
    );
  const lost = { desiredState: 'shutdown', lostAtMs: NOW } as const;

  test.each([
    [{ state: 'disconnected' }, {}, 'node.disconnected', undefined],
    [{ isHeld: true }, {}, 'node.held', 'task.held'],
    [{}, lost, 'node.down', 'task.adoptable'],
    [{}, { desiredState: 'remove' }, 'node.down', 'task.lost'],
    [{ isPoweredOff: true }, lost, 'node.poweredOff', 'task.poweredOff'],
  ] as const)('explains the node %j and its task %j', (status, part, nodeCode, taskCode) => {
    expect(nodeProblem(host(status), [])?.code).toBe(nodeCode);
    expect(taskProblem(task({}, part), () => host(status), NOW)?.code).toBe(taskCode);
  });
  test('a service is healthy on a disconnected node, and names the command on a held one', () => {
    expect(explainWeb(task({}), host({ state: 'disconnected' }))).toBeUndefined();
    expect(explainWeb(task({}), host({ isHeld: true }))?.command).toBe('swarm node failover --all');
  });
  test('an at-most-once service is down as soon as it waits for a node that is down', () => {
    expect(explainWeb(pending('sched.atMostOnce'), host({}), task({}, lost))).toMatchObject({
      code: 'service.down',
      command: 'swarm node failover --powered-off host-n1',
    });
  });
  test.each(['sched.atMostOnce', 'sched.adoption'])('%s for a ready node is no placement failure', (code) => {
    const why = explainWeb(pending(code), host({ state: 'ready' }), task({}, lost));
    expect(why?.code).toBe(code);
  });
});
