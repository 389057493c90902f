import { expect, vi } from 'vitest';

import type { ResponseOf } from '@skep/contract';
import { mustCall, type Host } from '@skep/lab';

import { LabFixture } from '../integration/lab-fixture.ts';
import { HostPrograms } from './host-programs.ts';
import type { Release } from './releases.ts';
import {
  EVENTUALLY,
  PAGE,
  RESOURCE_FLAGS,
  createResources,
  createWorkloads,
  fetchPage,
  get,
  post,
  readContainers,
  readHistory,
  readState,
  waitForHistory,
} from './sample-cluster.ts';

export const MANAGERS = ['h1', 'h2', 'h3'];
export const WORKER = 'h4';

/** Three managers and a worker of a release, with the sample workloads. */
export class ReleasedCluster {
  readonly fixture = new LabFixture({ hosts: 4, managers: 3, isBare: true });
  readonly #programs = new Map<string, HostPrograms>();
  #original = { state: {}, history: [] as string[], containers: [] as string[][], tasks: [] as string[] };

  host(name: string): Host {
    return this.fixture.lab.host(name);
  }

  programs(name: string): HostPrograms {
    return this.#programs.get(name)!;
  }

  async create(release: Release): Promise<void> {
    const { fixture } = this;
    fixture.lab.hosts.forEach((host) => this.#programs.set(host.paths.name, new HostPrograms(host)));
    await Promise.all([...this.#programs.values()].map((each) => each.switchToRelease(release)));
    const first = this.host('h1');
    await post(first, '/local/v1/init', { advertiseAddr: first.paths.address });
    // A leader moves the tasks of a node after three missed heartbeats, or one and a half after an election. With this
    // period neither a slow restart nor an election can do that. A 0.1.0 session keeps the period that it was opened
    // with, so the period is set before the others join, and the change of leader below renews the session of h1.
    await fixture.dockerOk('h1', 'swarm update --dispatcher-heartbeat 10m');
    await createResources(first);
    for (const name of ['h2', 'h3', WORKER]) {
      const token = await fixture.dockerOk(
        'h1',
        'swarm join-token --quiet',
        name === WORKER ? 'worker' : 'manager',
      );
      await fixture.dockerOk(name, 'swarm', 'join', '--token', token, `${first.paths.address}:2377`);
    }
    await fixture.lab.waitReady(4, EVENTUALLY.timeout);
    await this.elect('h2');
    await createWorkloads(fixture);
    this.#original = {
      history: await waitForHistory(first),
      state: await readState(first),
      containers: await this.#readContainers(),
      tasks: await this.#readTasks(),
    };
    expect(this.#original.containers.map((list) => list.length)).toEqual([2, 1, 1, 1]);
  }

  async expectState(name: string): Promise<void> {
    expect(await readState(this.host(name)), name).toMatchObject(this.#original.state);
  }

  /** Asserts that every manager has the original state and history, and that the original containers still serve. */
  async expectIntact(): Promise<void> {
    for (const name of MANAGERS) {
      // A restarted manager needs time to catch up.
      await vi.waitFor(async () => {
        await this.expectState(name);
        expect(await readHistory(this.host(name)), name).toEqual(
          expect.arrayContaining(this.#original.history),
        );
      }, EVENTUALLY);
    }
    await this.expectServing();
    expect(await this.#readTasks()).toEqual(this.#original.tasks);
    expect(await this.#readContainers()).toEqual(this.#original.containers);
  }

  async expectServing(): Promise<void> {
    for (const host of this.fixture.lab.hosts) {
      await vi.waitFor(async () => expect(await fetchPage(this.fixture, host)).toBe(PAGE), EVENTUALLY);
    }
  }

  /** Asserts that the log of a container that the release started still grows, and has each line once. */
  async expectLogging(): Promise<void> {
    const readLines = async (): Promise<string[]> =>
      (await this.fixture.dockerOk('h1', 'logs alone')).split('\n');
    const { length } = await readLines();
    await vi.waitFor(async () => {
      const lines = await readLines();
      expect(lines.length).toBeGreaterThan(length);
      expect(lines).toEqual(lines.map((_, index) => String(index + 1)));
    }, EVENTUALLY);
  }

  /** Asserts that a write through each manager reaches all managers. */
  async expectReplication(): Promise<void> {
    for (const writer of MANAGERS) {
      const labels = { written: crypto.randomUUID() };
      const request = { method: 'PATCH', path: '/api/v1/nodes/h1', body: { labels } };
      // An election, which a busy machine can cause at any time, interrupts a write.
      await vi.waitFor(() => mustCall(this.host(writer).paths.apiSocket, request), EVENTUALLY);
      for (const reader of MANAGERS) {
        await expect
          .poll(() => get(this.host(reader), request.path), EVENTUALLY)
          .toMatchObject({ spec: { labels } });
      }
    }
  }

  /** Runs a job that reads the secret, the config, the volume and the service of the sample workloads. */
  async expectUsableResources(): Promise<void> {
    const script =
      'test "$(cat /text /run/secrets/word /data/file)" = "$0" -a "$(wget -qO- http://web/)" = "$0"';
    await this.fixture.dockerOk(
      'h1',
      `service create --detach=false --quiet --name next --mode replicated-job ${RESOURCE_FLAGS}`,
      ...[this.fixture.image, 'sh', '-c', script, PAGE.trim()],
    );
    await this.fixture.dockerOk('h1', 'service rm next');
  }

  /** Returns the messages of the events with an action. */
  async events(action: string): Promise<string[]> {
    const { items } = (await get(this.host('h1'), '/api/v1/events?limit=1000')) as ResponseOf<'listEvents'>;
    return items.filter((event) => event.action === action).map(({ message }) => message);
  }

  async leader(seenBy: string): Promise<string | undefined> {
    const { members } = (await get(this.host(seenBy), '/api/v1/cluster/raft')) as ResponseOf<'getRaft'>;
    return members.find(({ isLeader }) => isLeader)?.name;
  }

  /** Transfers leadership, with retries: a transfer is rejected until the target has caught up. */
  async elect(node: string): Promise<void> {
    await vi.waitFor(async () => {
      await post(this.host(node), '/api/v1/cluster/raft/transfer', { node });
      expect(await this.leader(node)).toBe(node);
    }, EVENTUALLY);
  }

  #readContainers(): Promise<string[][]> {
    return Promise.all(this.fixture.lab.hosts.map(readContainers));
  }

  async #readTasks(): Promise<string[]> {
    const { items } = (await get(this.host('h1'), '/api/v1/tasks?service=web')) as ResponseOf<'listTasks'>;
    return items.map(({ id, desiredState }) => `${id} ${desiredState}`).sort();
  }
}
