import { backoffMs } from '@skep/kernel/backoff';

import {
  STREAM_SUBPROTOCOL,
  TOPICS,
  parseServerFrame,
  type ClientFrame,
  type Dependencies,
  type ManagerAddress,
  type WelcomeFrame,
} from './protocol.ts';
import type { LiveStore } from './store.ts';

export type Freshness = 'connecting' | 'live' | 'frozen' | 'catching-up' | 'reconnecting' | 'offline';

export interface Connection {
  readonly freshness: Freshness;
  /** When the last frame arrived, on the browser's clock. 0 before the first frame. */
  readonly asOfMs: number;
  /** The manager's clock minus the browser's clock. */
  readonly skewMs: number;
  readonly lagMs: number;
  readonly quorum: boolean;
  /** Without a quorum: the time since which the data is frozen, on the manager's clock. */
  readonly frozenSinceMs: number | undefined;
  readonly leader: string | null | undefined;
  readonly deps: Dependencies;
  readonly managers: readonly ManagerAddress[];
  readonly welcome: WelcomeFrame | undefined;
}

/** Whether the manager does not respond, so that the state is stale. */
export const isLost = ({ freshness }: Connection): boolean =>
  freshness === 'reconnecting' || freshness === 'offline';

/** One connection. No handler is called after `close`. */
export interface Socket {
  /** Does nothing unless the connection is open. */
  readonly send: (text: string) => void;
  readonly close: () => void;
}

export interface SocketHandlers {
  readonly onOpen: () => void;
  readonly onText: (text: string) => void;
  readonly onClose: () => void;
}

export interface StreamEnvironment {
  readonly connect: (subprotocol: string, handlers: SocketHandlers) => Socket;
  readonly now: () => number;
  readonly random: () => number;
  readonly setTimer: (run: () => void, delayMs: number) => number;
  readonly clearTimer: (timer: number | undefined) => void;
}

export interface StreamClientOptions {
  readonly store: LiveStore;
  readonly environment: StreamEnvironment;
  readonly build: string;
  readonly locale: () => string;
}

/** A host can vanish without closing the connection, so the client sends a ping after this much silence. */
const PING_AFTER_MS = 1_000;
export const RECONNECTING_AFTER_MS = 2_500;
/** The silence after which a socket is replaced. It doubles with each timeout, so that a slow link can connect. */
const SILENCE = { baseMs: 4_000, maxMs: 32_000 };
/** Behind the console's domain, a new connection can reach a manager that has a quorum. */
const FROZEN_RECONNECT_MS = 10_000;
export const OFFLINE_AFTER_MS = 30_000;
export const LAGGING_MS = 500;
const BACKOFF_BASE_MS = 250;
const BACKOFF_MAX_MS = 8_000;
const TICK_MS = 500;

const INITIAL_CONNECTION: Connection = {
  freshness: 'connecting',
  asOfMs: 0,
  skewMs: 0,
  lagMs: 0,
  quorum: true,
  frozenSinceMs: undefined,
  leader: undefined,
  deps: { db: 'ok', metrics: 'off' },
  managers: [],
  welcome: undefined,
};

/**
 * Maintains the state WebSocket and feeds the store. After a revision gap it sends hello again with the last good
 * revision. It reconnects if the manager does not respond to a ping.
 */
export class StreamClient {
  readonly #options: StreamClientOptions;
  readonly #listeners = new Set<() => void>();
  #connection: Connection = INITIAL_CONNECTION;
  #socket: Socket | undefined;
  #attempts = 0;
  #lostAtMs: number | undefined;
  #retryTimer: number | undefined;
  #tickTimer: number | undefined;
  #isWelcomed = false;
  #isStopped = true;
  #silentSinceMs = 0;
  /** Counted in ticks, so that a busy page or a throttled timer is not taken for a silent manager. */
  #silentMs = 0;
  #timeouts = 0;
  #openedAtMs = 0;

  constructor(options: StreamClientOptions) {
    this.#options = options;
  }

  get connection(): Connection {
    return this.#connection;
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
    };
  }

  start(): void {
    if (!this.#isStopped) {
      return;
    }
    this.#isStopped = false;
    this.#lostAtMs = this.#options.environment.now();
    this.#open();
    this.#tick();
  }

  stop(): void {
    this.#isStopped = true;
    this.#options.environment.clearTimer(this.#retryTimer);
    this.#options.environment.clearTimer(this.#tickTimer);
    this.#retryTimer = undefined;
    this.#drop();
  }

  /** Reconnects immediately, skipping the backoff. Called when the network returns or the tab becomes visible. */
  wake(): void {
    if (!this.#isStopped && this.#socket === undefined) {
      this.#attempts = 0;
      this.#open();
    }
  }

  /** An idle client, such as a long-hidden tab, receives only marks. It resumes when it becomes active. */
  setIdle(isIdle: boolean): void {
    if (isIdle) {
      this.#send({ t: 'idle' });
    } else {
      this.#send({ t: 'active' });
      this.wake();
    }
  }

  #open(): void {
    this.#options.environment.clearTimer(this.#retryTimer);
    this.#retryTimer = undefined;
    this.#isWelcomed = false;
    this.#openedAtMs = this.#options.environment.now();
    this.#silentMs = 0;
    this.#socket = this.#options.environment.connect(STREAM_SUBPROTOCOL, {
      onOpen: () => this.#sendHello(),
      onText: (text) => this.#receive(text),
      onClose: () => this.#reconnect(),
    });
  }

  #sendHello(): void {
    const { store, build, locale } = this.#options;
    const resume = store.resume;
    this.#isWelcomed = false;
    this.#send({
      t: 'hello',
      v: 1,
      build,
      locale: locale(),
      topics: [...TOPICS],
      ...(resume === undefined ? {} : { resume }),
    });
  }

  #send(frame: ClientFrame): void {
    this.#socket?.send(JSON.stringify(frame));
  }

  #receive(text: string): void {
    const now = this.#options.environment.now();
    const { store } = this.#options;
    const frame = parseServerFrame(text);
    this.#silentSinceMs = now;
    this.#silentMs = 0;
    if (this.#isWelcomed) {
      this.#lostAtMs = undefined;
    }
    switch (frame?.t) {
      case 'welcome':
        this.#onWelcome(frame, now);
        break;
      case 'snap':
      case 'delta':
        if (this.#isWelcomed && store.ingest(frame) === 'resync') {
          this.#sendHello();
        }
        break;
      case 'mark':
        if (this.#isWelcomed && store.mark(frame.rev) === 'resync') {
          this.#sendHello();
        }
        break;
      case 'health':
        this.#set({
          ...this.#quorum(frame, now),
          leader: frame.leader,
          lagMs: frame.lagMs,
          deps: frame.deps,
          managers: frame.managers,
        });
        break;
      case 'bye':
        this.#set({ managers: frame.tryManagers.length > 0 ? frame.tryManagers : this.#connection.managers });
        this.#reconnect(frame.retryMs);
        break;
      case 'pong':
        this.#timeouts = 0;
        break;
      case undefined:
      case 'gap':
      case 'stats':
      case 'error':
        break;
    }
    this.#updateFreshness(now);
  }

  #onWelcome(frame: WelcomeFrame, now: number): void {
    this.#isWelcomed = true;
    this.#attempts = 0;
    this.#lostAtMs = undefined;
    this.#options.store.welcome(frame);
    this.#set({
      welcome: frame,
      managers: frame.managers,
      deps: frame.deps,
      lagMs: 0,
      skewMs: frame.now - now,
      leader: frame.managers.find((manager) => manager.leader)?.id ?? null,
      ...this.#quorum(frame, now),
    });
  }

  #quorum(
    { quorum, frozenSinceMs }: Pick<WelcomeFrame, 'quorum' | 'frozenSinceMs'>,
    now: number,
  ): Pick<Connection, 'quorum' | 'frozenSinceMs'> {
    const since = frozenSinceMs ?? this.#connection.frozenSinceMs ?? now;
    return { quorum, frozenSinceMs: quorum ? undefined : since };
  }

  #drop(): void {
    const socket = this.#socket;
    this.#socket = undefined;
    this.#lostAtMs ??= this.#silentSinceMs;
    socket?.close();
  }

  /** Closes the socket, and opens another with exponential backoff and full jitter. */
  #reconnect(delayMs?: number): void {
    this.#drop();
    const { environment } = this.#options;
    const ceiling = backoffMs(this.#attempts, { baseMs: BACKOFF_BASE_MS, maxMs: BACKOFF_MAX_MS });
    this.#attempts += 1;
    if (this.#retryTimer === undefined && !this.#isStopped) {
      this.#retryTimer = environment.setTimer(
        () => this.#open(),
        delayMs ?? Math.ceil(environment.random() * ceiling),
      );
    }
  }

  #tick(): void {
    const { environment } = this.#options;
    const now = environment.now();
    if (this.#socket !== undefined) {
      this.#checkSocket(now);
    }
    this.#updateFreshness(now);
    this.#tickTimer = environment.setTimer(() => this.#tick(), TICK_MS);
  }

  #checkSocket(now: number): void {
    const { quorum, welcome } = this.#connection;
    this.#silentMs += TICK_MS;
    if (this.#silentMs >= backoffMs(this.#timeouts, SILENCE)) {
      this.#timeouts += 1;
      this.#reconnect();
    } else if (this.#silentMs >= RECONNECTING_AFTER_MS) {
      this.#lostAtMs ??= this.#silentSinceMs;
    } else if (this.#silentMs === PING_AFTER_MS) {
      this.#send({ t: 'ping', n: 0 });
    } else if (!quorum && welcome?.domainUrl !== undefined && now - this.#openedAtMs > FROZEN_RECONNECT_MS) {
      this.#reconnect();
    }
  }

  #updateFreshness(now: number): void {
    const asOfMs = this.#isWelcomed ? this.#silentSinceMs : this.#connection.asOfMs;
    this.#set({ freshness: this.#freshness(now), asOfMs });
  }

  #freshness(now: number): Freshness {
    const hasData = this.#options.store.resume !== undefined;
    if (this.#lostAtMs === undefined) {
      if (!this.#connection.quorum) {
        return 'frozen';
      }
      return hasData ? (this.#connection.lagMs > LAGGING_MS ? 'catching-up' : 'live') : 'connecting';
    }
    const lostMs = now - this.#lostAtMs;
    if (lostMs >= OFFLINE_AFTER_MS) {
      return 'offline';
    }
    if (lostMs >= RECONNECTING_AFTER_MS) {
      return 'reconnecting';
    }
    return this.#connection.freshness;
  }

  #set(change: Partial<Connection>): void {
    const next = { ...this.#connection, ...change };
    const isSame = (Object.keys(change) as (keyof Connection)[]).every(
      (key) => key === 'asOfMs' || Object.is(next[key], this.#connection[key]),
    );
    // Every frame advances `asOfMs`, and that alone must not rerender the page.
    this.#connection = isSame ? Object.assign(this.#connection, change) : next;
    if (!isSame) {
      for (const listener of this.#listeners) {
        listener();
      }
    }
  }
}
