import { createHash } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';

import type { Client } from '@skep/contract';
import { encodeCbor } from '@skep/kernel';
import type { ManagerReport } from '@skep/model';
import { createSession } from '@skep/orchestrator/admin/access/access';
import { setSetupLink } from '@skep/orchestrator/admin/cluster/cluster';

import { TestApiServer } from '../../../manager/test/test-api-server.ts';
import { FakeHistory } from './history.ts';
import { FakeHosts } from './hosts.ts';
import { FakeLogs } from './logs.ts';
import { PASSWORD } from './password.ts';
import { FakeProxies } from './proxies.ts';
import { SCENARIOS } from './scenarios.ts';
import { Shells } from './shell.ts';
import { Upgrades } from './upgrades.ts';
import { FakeUsageHistory } from './usage-history.ts';
import { fakeUsage } from './usage.ts';
import { Volumes } from './volumes.ts';
import { World } from './world.ts';

export interface FakeManagerOptions {
  readonly scenario: string;
  /** The built console. */
  readonly root: string;
  readonly port?: number;
  /** Starts with an administrator, who is signed in with the cookie `sid=fake`. */
  readonly isSetUp?: boolean;
  /** How often the simulated time catches up with real time. */
  readonly stepMs?: number;
  /** Whether the manager has a usage history. Defaults to the scenario's setting. */
  readonly hasPast?: boolean;
}

const DAY_MS = 86_400_000;

function sha256Of(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/** Tracks the open connections to a port of this process. */
class Connections {
  readonly #open = new Set<Socket>();
  readonly #onSocket = (message: unknown): void => {
    const { socket } = message as { readonly socket: Socket };
    if (socket.localPort === this.port()) {
      this.#open.add(socket);
      socket.once('close', () => this.#open.delete(socket));
    }
  };
  readonly port: () => number;

  constructor(port: () => number) {
    this.port = port;
    subscribe('net.server.socket', this.#onSocket);
  }

  destroyAll(): void {
    this.#open.forEach((socket) => {
      socket.destroy();
    });
  }

  stop(): void {
    this.destroyAll();
    unsubscribe('net.server.socket', this.#onSocket);
  }
}

/** A manager for console tests. It serves the real REST API, WebSockets and static files over an in-memory cluster. */
export class FakeManager {
  readonly world: World;
  readonly history: FakeHistory;
  readonly hosts: FakeHosts;
  readonly volumes: Volumes;
  readonly proxies: FakeProxies;
  readonly shells = new Shells();
  /** Set after the scenario has run. */
  upgrades: Upgrades | undefined;
  linesPerSecond = 4;
  readonly logs: FakeLogs;
  readonly #edge: TestApiServer;
  readonly #connections: Connections;
  readonly #root: string;
  #follower: TestApiServer | undefined;
  #timer: NodeJS.Timeout | undefined;

  private constructor(world: World, options: FakeManagerOptions & { readonly hasPast: boolean }) {
    this.world = world;
    this.#root = options.root;
    const manager = world.cluster.first;
    this.history = new FakeHistory(manager);
    manager.usageView = fakeUsage(world);
    this.hosts = new FakeHosts(world);
    this.volumes = new Volumes(world);
    this.proxies = new FakeProxies(world);
    this.logs = new FakeLogs(world, () => this.linesPerSecond);
    manager.streams = (request) => {
      if (request.kind === 'host') {
        const { nodeId, open } = request;
        if (open.kind === 'searchLogs' || open.kind === 'containerLogs') {
          return open.kind === 'searchLogs' ? this.logs.search(nodeId, open) : this.logs.open(open);
        }
        return open.kind === 'containerExec' ? this.shells.open(open) : this.hosts.open({ nodeId, open });
      }
      if (request.kind === 'run') {
        return this.shells.run(request.options);
      }
      if (request.kind === 'stats' || request.kind === 'findRetainedLogs') {
        throw new Error(`unexpected stream of kind ${request.kind}`);
      }
      return request.kind === 'exec' ? this.shells.open(request) : this.logs.open(request);
    };
    const past = options.hasPast ? new FakeUsageHistory(world) : undefined;
    this.history.hourlyUsage = (query) => past?.hours(query) ?? [];
    this.#edge = new TestApiServer(manager, {
      database: this.history.asDatabase(),
      ...(past && { usageHistory: past }),
      config: { consoleDir: options.root, apiAddr: `127.0.0.1:${String(options.port ?? 0)}` },
    });
    this.#connections = new Connections(() => this.#edge.edge.port);
  }

  static async start(options: FakeManagerOptions): Promise<FakeManager> {
    const scenario = SCENARIOS[options.scenario];
    if (scenario === undefined) {
      throw new Error(`no scenario ${options.scenario}; there are ${Object.keys(SCENARIOS).join(', ')}`);
    }
    const world = new World({ ...scenario, nowMs: Date.now() - scenario.ageMs });
    const manager = new FakeManager(world, { hasPast: scenario.hasPast ?? false, ...options });
    try {
      await manager.#edge.edge.start();
    } catch (error: unknown) {
      await manager.stop();
      throw error;
    }
    if (options.isSetUp === false) {
      manager.#createSetupLink();
    } else {
      await manager.#signIn();
      const viewer = manager.#edge.client(await manager.#edge.bearer('viewer'));
      await scenario.run({ world, admin: manager.admin, viewer });
    }
    await manager.#reportFollowers();
    manager.upgrades = new Upgrades(world, world.cluster.first.packages);
    manager.#startClock(options.stepMs ?? 400);
    return manager;
  }

  get url(): string {
    return this.#edge.origin;
  }

  /** An API client with the administrator's session. */
  get admin(): Client {
    return this.#edge.client({ cookie: 'sid=fake', 'x-requested-with': 'tests' });
  }

  /** Closes every connection, as if the manager were killed. */
  dropSockets(): void {
    this.#connections.destroyAll();
  }

  /** Starts the API server of the second manager, and returns its URL. */
  async startFollower(): Promise<string> {
    const [, second = this.world.cluster.first] = this.world.cluster.managers;
    const config = { consoleDir: this.#root };
    this.#follower = await TestApiServer.start(second, { database: this.history.asDatabase(), config });
    return this.#follower.origin;
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    this.#connections.stop();
    await this.#follower?.stop();
    await this.#edge.stop();
  }

  /** The followers have no API server that would report their state to the leader. */
  async #reportFollowers(): Promise<void> {
    for (const follower of this.world.cluster.managers.slice(1)) {
      const report: ManagerReport = {
        nodeId: follower.nodeId,
        disk: 'ok',
        isLeftBehind: false,
        database: { state: 'ok' },
        controllers: [],
      };
      await follower.forward({
        method: 'POST',
        path: '/internal/v1/manager-report',
        headers: { 'content-type': 'application/cbor' },
        body: Buffer.from(encodeCbor(report)),
      });
    }
  }

  #startClock(stepMs: number): void {
    const catchUp = () => {
      this.world.pass(Math.max(0, Date.now() - this.world.nowMs));
    };
    catchUp();
    this.#timer = setInterval(catchUp, stepMs);
  }

  async #signIn(): Promise<void> {
    const body = { name: 'admin', role: 'admin', password: PASSWORD } as const;
    const { item } = await this.#edge.local().call('createUser', { body });
    const endsAtMs = Date.now() + DAY_MS;
    this.world.cluster.commit((tx) =>
      createSession(
        tx,
        {
          userId: item.id,
          cookieSha256: sha256Of('fake'),
          expiresAtMs: endsAtMs,
          endsAtMs,
          from: '127.0.0.1',
        },
        this.world,
      ),
    );
  }

  #createSetupLink(): void {
    const link = { tokenSha256: sha256Of('SKEPSET-1'), expiresAtMs: Date.now() + DAY_MS };
    this.world.cluster.commit((tx) => setSetupLink(tx, link));
  }
}
