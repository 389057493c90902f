import { Inject, UseFilters, type OnApplicationShutdown } from '@nestjs/common';
import {
  SubscribeMessage,
  WebSocketGateway,
  type OnGatewayConnection,
  type OnGatewayDisconnect,
  type OnGatewayInit,
} from '@nestjs/websockets';
import { SOCKETS, StreamClientFrame, TOPIC_PERMISSIONS, type StreamServerFrame } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { processTimers } from '@skep/io/timers';
import { every, type Clock } from '@skep/kernel';

import { permissionsOfPrincipal } from '../access/authorization.ts';
import type { Principal } from '../access/principal.ts';
import { consoleDomainUrl } from '../core/public-url.ts';
import { CLOCK, CONSOLE_BUILD, UNFILTERED_CONTROL_PLANE } from '../core/tokens.ts';
import { HealthService } from '../health/health.service.ts';
import { isMaskedFor } from '../masking/mask.ts';
import { By, Frame, FrameFilter, type Connection, type SocketOptions } from './connection.ts';
import { awaitFirstFrame } from './open-sockets.ts';
import { StateFeed } from './state-feed.ts';
import { StatsFeed } from './stats-feed.ts';
import { StreamClient } from './stream-client.ts';
import { visibilityKeyOf } from './stream-keys.ts';

const MARK_MS = 5000;
const HEALTH_CHECK_MS = 500;

interface Session {
  readonly connection: Connection;
  readonly stats: StatsFeed;
  readonly onHello: () => void;
  client: StreamClient | undefined;
}

type FrameOf<T extends StreamClientFrame['t']> = Extract<StreamClientFrame, { t: T }>;
type Welcome = Extract<StreamServerFrame, { t: 'welcome' }>;

const OPTIONS: SocketOptions = {
  ...SOCKETS.stream,
  isCompressed: true,
  closingFrame: (): StreamServerFrame => ({ t: 'gap', why: 'perms' }),
  errorFrame: ({ code, message }): StreamServerFrame => ({ t: 'error', code, message }),
  errorCloseCode: 1007,
};

/** Serves the state stream: a welcome, a snapshot or the missed deltas, then every change that this manager applies. */
@WebSocketGateway(0, OPTIONS)
@UseFilters(FrameFilter)
export class StreamGateway
  implements
    OnGatewayInit,
    OnGatewayConnection<Connection>,
    OnGatewayDisconnect<Connection>,
    OnApplicationShutdown
{
  readonly #sessions = new Map<Connection, Session>();
  #timers: (() => void)[] = [];
  #lastHealth = '';

  constructor(
    @Inject(UNFILTERED_CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(StateFeed) private readonly feed: StateFeed,
    @Inject(HealthService) private readonly health: HealthService,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(CONSOLE_BUILD) private readonly build: string,
  ) {}

  afterInit(): void {
    this.#timers = [
      every(processTimers, MARK_MS, () => {
        this.#markAll();
      }),
      every(processTimers, HEALTH_CHECK_MS, () => {
        this.#broadcastHealth();
      }),
    ];
  }

  onApplicationShutdown(): void {
    this.#timers.forEach((stop) => stop());
    for (const { connection, client } of this.#sessions.values()) {
      client?.send({
        t: 'bye',
        code: 'stopping',
        retryMs: 1000,
        tryManagers: this.health.managers().filter(({ id }) => id !== this.controlPlane.nodeId),
      });
      connection.socket.close(1001);
    }
  }

  handleConnection(connection: Connection): void {
    const { socket } = connection;
    const stats = new StatsFeed(this.controlPlane, connection.scope, (frame) => {
      // Stale samples are useless, so they are dropped for a slow socket.
      if (socket.bufferedAmount < 64 * 1024) {
        socket.send(JSON.stringify(frame satisfies StreamServerFrame));
      }
    });
    const onHello = awaitFirstFrame(socket, 'no hello');
    this.#sessions.set(connection, { connection, stats, onHello, client: undefined });
  }

  handleDisconnect(connection: Connection): void {
    const session = this.#sessions.get(connection);
    session?.client?.close();
    session?.stats.close();
    this.#sessions.delete(connection);
  }

  @SubscribeMessage('sub')
  subscribe(@By() connection: Connection, @Frame(StreamClientFrame) frame: FrameOf<'sub'>): void {
    this.#sessions.get(connection)?.stats.subscribe(frame);
  }

  @SubscribeMessage('unsub')
  unsubscribe(@By() connection: Connection, @Frame(StreamClientFrame) frame: FrameOf<'unsub'>): void {
    this.#sessions.get(connection)?.stats.unsubscribe(frame.id);
  }

  @SubscribeMessage('idle')
  idle(@By() connection: Connection): void {
    this.#sessions.get(connection)?.client?.setIdle(true);
  }

  @SubscribeMessage('active')
  active(@By() connection: Connection): void {
    this.#sessions.get(connection)?.client?.setIdle(false);
  }

  @SubscribeMessage('ping')
  ping(@By() connection: Connection, @Frame(StreamClientFrame) { n }: FrameOf<'ping'>): void {
    connection.socket.send(JSON.stringify({ t: 'pong', n } satisfies StreamServerFrame));
  }

  @SubscribeMessage('hello')
  hello(@By() connection: Connection, @Frame(StreamClientFrame) frame: FrameOf<'hello'>): void {
    const session = this.#sessions.get(connection);
    if (session === undefined) {
      return;
    }
    session.onHello();
    const { principal, scope } = connection;
    session.client?.close();
    this.feed.flush();
    const perms = this.controlPlane.view((tx) => permissionsOfPrincipal(tx, principal));
    const topics = frame.topics.filter((topic) => perms.includes(TOPIC_PERMISSIONS[topic]));
    const key = this.controlPlane.view((tx) => visibilityKeyOf(tx, connection));
    const isMasked = (): boolean => this.controlPlane.view((tx) => isMaskedFor(tx, scope.role));
    const client = new StreamClient(connection.socket, this.feed, topics, { isMasked, scope, key });
    session.client = client;
    // Masked rows and clear rows must not mix, nor those of different projects, so a client cannot resume across them.
    const epoch = [this.health.epoch, ...(isMasked() ? ['masked'] : []), ...(key === '' ? [] : [key])].join(
      '-',
    );
    const isSameEpoch = frame.resume?.epoch === epoch;
    const canResume = frame.resume !== undefined && isSameEpoch && this.feed.reaches(frame.resume.rev);
    client.send(this.#welcome(principal, { epoch, perms, isFiltered: key !== '', resumed: canResume }));
    if (canResume && frame.resume !== undefined && client.resume(frame.resume.rev)) {
      return;
    }
    if (frame.resume !== undefined) {
      client.send({ t: 'gap', why: isSameEpoch ? 'compacted' : 'epoch' });
    }
    void client.sendSnapshot();
  }

  #welcome(
    principal: Principal,
    session: Pick<Welcome, 'epoch' | 'perms' | 'isFiltered' | 'resumed'>,
  ): Welcome {
    const health = this.health.view();
    return {
      t: 'welcome',
      ...session,
      rev: this.feed.rev,
      now: this.clock.nowMs(),
      build: this.build,
      node: health.node,
      user: { principal: principal.id, name: principal.name, role: principal.role },
      project: principal.project,
      managers: health.managers,
      domainUrl: this.controlPlane.view(consoleDomainUrl),
      quorum: health.quorum,
      frozenSinceMs: health.frozenSinceMs,
      deps: { db: health.deps.db, metrics: health.deps.metrics },
    };
  }

  #markAll(): void {
    this.feed.flush();
    for (const { client } of this.#sessions.values()) {
      client?.mark(this.clock.nowMs());
    }
  }

  #broadcastHealth(): void {
    if (this.#sessions.size === 0) {
      return;
    }
    const { quorum, frozenSinceMs, leader, lagMs, managers, deps } = this.health.view();
    const status = { quorum, frozenSinceMs, leader, managers, deps: { db: deps.db, metrics: deps.metrics } };
    // Lag is reported when it crosses the threshold, not on every change.
    const key = JSON.stringify([status, lagMs > 2000]);
    if (key !== this.#lastHealth) {
      this.#lastHealth = key;
      for (const { client } of this.#sessions.values()) {
        client?.send({ t: 'health', ...status, lagMs });
      }
    }
  }
}
