import { Prng } from '@skep/kernel';
import { conditionOf, type Node } from '@skep/model';
import { acceptClone } from '@skep/orchestrator/admin/nodes/node-clones';
import { createService } from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { SimProcess } from '../core/sim-process.ts';
import { SimAgent } from './sim-agent.ts';
import { SimEngine } from './sim-engine.ts';
import { addressOf } from './sim-manager.ts';
import { SwarmWorld } from './swarm-world.ts';
import { quietScenario } from './testing/quiet-scenario.ts';
import type { WorldExtension } from './world-extension.ts';

const NODE = 'node4';
const ADDRESS = '10.1.0.4';
const OTHER_HOST = 9;
const OTHER_ADDRESS = '10.1.0.9';

const ADMIN = { actor: { name: 'admin', from: 'test', via: 'system' }, requestId: 'accept' } as const;

class CloneFixture {
  readonly world: SwarmWorld;
  readonly events: string[] = [];

  #node: Node | undefined;
  /** Connections that the second host has opened. */
  dials = 0;

  constructor() {
    const extension: WorldExtension = {
      setUp: (tx) => {
        const task = { container: { image: 'good:1' }, placement: { constraints: [`node.id==${NODE}`] } };
        const spec = { name: 'db', task, mode: { type: 'replicated', replicas: 1 } } as const;
        createService(tx, spec, { newId: () => 'service1' });
      },
      onApplied: (tx, { history }) => {
        this.#node = tx.get('node', NODE);
        this.events.push(
          ...history.flatMap(({ record }) => (record.type === 'event' ? [record.action] : [])),
        );
      },
    };
    this.world = new SwarmWorld(1, quietScenario(), { clone: () => extension });
  }

  get node(): Node | undefined {
    return this.#node;
  }

  get original(): SimAgent {
    return this.world.hosts[3]!.agent;
  }

  pass(ms: number): Promise<void> {
    return new Promise((resolve) => this.world.queue.after(ms, resolve));
  }

  powerOff(agent: SimAgent): void {
    this.world.connections.died(agent.process, false);
    agent.powerLoss();
  }

  /** Starts a host at another address with the identity and the stored assignments of the worker. */
  startCopy(): SimAgent {
    const { queue, connections, hosts } = this.world;
    const process = new SimProcess(queue, () => 0);
    const noop = (): void => undefined;
    const endpoint = { host: OTHER_HOST, nodeId: NODE, address: OTHER_ADDRESS, process };
    const agent = new SimAgent({
      ...endpoint,
      describeEngine: () => ({}),
      role: () => 'worker',
      onDesiredRole: noop,
      engine: new SimEngine({
        host: OTHER_HOST,
        queue,
        random: new Prng(2),
        engineMs: [200, 300],
        plant: undefined,
        pullFailureShare: 0,
        startFailureShare: 0,
        onCreated: noop,
        onStarted: noop,
        onStopping: noop,
        onEnded: noop,
      }),
      random: new Prng(3),
      plant: undefined,
      nowMs: () => hosts[3]!.clock.nowMs(),
      managers: [1, 2, 3].map((number) => ({ nodeId: `node${String(number)}`, addr: addressOf(number) })),
      dial: (addr) => {
        const { number, manager } = hosts.find((host) => addressOf(host.number) === addr)!;
        this.dials += 1;
        return connections.dial({
          agent: { ...endpoint, life: process.life, role: 'worker' },
          manager: {
            host: number,
            process: manager.process,
            accept: (channel) => manager.plane?.accept(channel),
          },
          toAgent: (frame) => frame,
          toManager: (frame) => frame,
        });
      },
      onSession: noop,
      onNetworks: noop,
    });
    agent.copyDiskOf(this.original);
    agent.start();
    return agent;
  }
}

/** Runs a script once the worker's task is running. The world's checkers stay active. */
async function runScript(script: (fixture: CloneFixture) => Promise<void>): Promise<void> {
  const fixture = new CloneFixture();
  const finished = new Error('the script has finished');
  const run = async (): Promise<void> => {
    await fixture.pass(15_000);
    expect(fixture.original.engine.running).toHaveLength(1);
    await script(fixture);
    throw finished;
  };
  fixture.world.guard(run());
  const outcome = await fixture.world.run().catch((error: unknown) => error);
  if (outcome !== finished) {
    throw outcome;
  }
}

test('rejects and reports a clone', () =>
  runScript(async (fixture) => {
    const epoch = fixture.node?.sessionEpoch;
    const tasks = fixture.original.engine.running.map(({ taskId }) => taskId);
    const clone = fixture.startCopy();
    await fixture.pass(6_000);
    expect(conditionOf(fixture.node, 'cloned')?.params).toEqual({ addr: ADDRESS, cloneAddr: OTHER_ADDRESS });
    expect(fixture.node).toMatchObject({ sessionEpoch: epoch, status: { state: 'ready', addr: ADDRESS } });
    expect([fixture.original.isConnected, clone.isConnected]).toEqual([true, false]);
    expect(fixture.original.engine.running.map(({ taskId }) => taskId)).toEqual(tasks);
    expect(clone.engine.running).toEqual([]);
    expect(fixture.events.filter((action) => action.startsWith('node.condition'))).toEqual([
      'node.condition',
    ]);
  }));

test('a clone backs off, and the condition clears when it is gone', () =>
  runScript(async (fixture) => {
    const clone = fixture.startCopy();
    await fixture.pass(20_000);
    fixture.dials = 0;
    await fixture.pass(45_000);
    // Each attempt first queries three managers for the leader.
    expect(fixture.dials).toBeLessThanOrEqual(12);
    expect(conditionOf(fixture.node, 'cloned')).toBeDefined();
    fixture.powerOff(clone);
    await fixture.pass(46_000);
    expect(fixture.node?.status.conditions).toBeUndefined();
    expect(fixture.events).toContain('node.condition-cleared');
  }));

test('a clone stays rejected across a failover and a reboot of the original, and until an administrator accepts it', () =>
  runScript(async (fixture) => {
    const clone = fixture.startCopy();
    await fixture.pass(6_000);
    const { manager } = fixture.world.hosts.find((host) => host.manager.plane?.isLeading === true)!;
    fixture.world.connections.died(manager.process, true);
    manager.crash();
    await fixture.pass(10_000);
    expect([fixture.original.isConnected, clone.isConnected]).toEqual([true, false]);
    fixture.powerOff(fixture.original);
    await fixture.pass(25_000);
    expect(clone.isConnected).toBe(false);
    fixture.original.start();
    await fixture.pass(2_000);
    expect(fixture.original.isConnected).toBe(true);
    fixture.powerOff(fixture.original);
    // The record outlasts the condition.
    fixture.powerOff(clone);
    await fixture.pass(55_000);
    expect(fixture.node?.status.conditions).toBeUndefined();
    clone.start();
    await fixture.pass(35_000);
    expect([clone.isConnected, fixture.node?.status.state]).toEqual([false, 'down']);
    const leader = fixture.world.hosts.find((host) => host.manager.plane?.isLeading === true)!.manager;
    await leader.plane!.replica.update(ADMIN, (tx) => void acceptClone(tx, { node: NODE }));
    await fixture.pass(20_000);
    expect(fixture.node?.status).toMatchObject({ state: 'ready', addr: OTHER_ADDRESS });
    expect(fixture.node?.status.conditions).toBeUndefined();
  }));

test('when two hosts start together, one gets the session and keeps it', () =>
  runScript(async (fixture) => {
    fixture.powerOff(fixture.original);
    await fixture.pass(5_000);
    const epoch = fixture.node?.sessionEpoch ?? 0;
    const clone = fixture.startCopy();
    fixture.original.start();
    await fixture.pass(10_000);
    expect(fixture.node?.sessionEpoch).toBe(epoch + 1);
    expect([fixture.original, clone].filter(({ isConnected }) => isConnected)).toHaveLength(1);
    expect(conditionOf(fixture.node, 'cloned')).toBeDefined();
  }));

test('a restart, a reboot or a new address behind a half-open connection is not reported as a clone', () =>
  runScript(async (fixture) => {
    const { original, world } = fixture;
    world.connections.died(original.process, true);
    original.crash();
    original.start();
    await fixture.pass(500);
    expect(original.isConnected).toBe(true);
    fixture.powerOff(original);
    original.start();
    await fixture.pass(500);
    expect(original.isConnected).toBe(true);
    fixture.powerOff(original);
    const moved = fixture.startCopy();
    await fixture.pass(2_500);
    expect(moved.isConnected).toBe(true);
    await fixture.pass(5_000);
    expect(fixture.events.filter((action) => /^node\.(?:down|condition)/.test(action))).toEqual([]);
  }));
