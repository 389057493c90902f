import { backoffMs } from '@skep/kernel/backoff';

import {
  STREAM_SUBPROTOCOL,
  TOPICS,
  parseServerFrame,
  type ClientFrame,
  type Dependencies,
  type ManagerAddress,
  type ServerFrame,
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
  readonly clearTimer: (timer: number) => void;
}

export interface StreamClientOptions {
  readonly store: LiveStore;
  readonly environment: StreamEnvironment;
  readonly build: string;
  readonly locale: () => string;
}

export const SILENCE_MS = 12_000;
export const RECONNECTING_AFTER_MS = 3_000;
export const OFFLINE_AFTER_MS = 30_000;
export const LAGGING_MS = 500;
const BACKOFF_BASE_MS = 250;
const BACKOFF_MAX_MS = 8_000;
const TICK_MS = 1_000;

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
 * revision. It reconnects after `SILENCE_MS` without a frame.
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
    const { clearTimer } = this.#options.environment;
    if (this.#retryTimer !== undefined) {
      clearTimer(this.#retryTimer);
    }
    if (this.#tickTimer !== undefined) {
      clearTimer(this.#tickTimer);
    }
    this.#retryTimer = undefined;
    this.#tickTimer = undefined;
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
    if (this.#retryTimer !== undefined) {
      this.#options.environment.clearTimer(this.#retryTimer);
      this.#retryTimer = undefined;
    }
    this.#isWelcomed = false;
    this.#silentSinceMs = this.#options.environment.now();
    this.#socket = this.#options.environment.connect(STREAM_SUBPROTOCOL, {
      onOpen: () => {
        this.#sendHello();
      },
      onText: (text) => {
        this.#receive(text);
      },
      onClose: () => {
        this.#onClose();
      },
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
    this.#silentSinceMs = now;
    const frame = parseServerFrame(text);
    if (frame === undefined) {
      return;
    }
    this.#handle(frame, now);
  }

  #handle(frame: ServerFrame, now: number): void {
    const { store } = this.#options;
    switch (frame.t) {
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
        this.#drop();
        this.#retry(frame.retryMs);
        break;
      case 'gap':
      case 'pong':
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

  #onClose(): void {
    this.#socket = undefined;
    this.#lostAtMs ??= this.#silentSinceMs;
    this.#retry();
  }

  #drop(): void {
    const socket = this.#socket;
    this.#socket = undefined;
    this.#lostAtMs ??= this.#silentSinceMs;
    socket?.close();
  }

  /** Schedules a reconnect with exponential backoff and full jitter. */
  #retry(delayMs?: number): void {
    const { environment } = this.#options;
    const ceiling = backoffMs(this.#attempts, { baseMs: BACKOFF_BASE_MS, maxMs: BACKOFF_MAX_MS });
    this.#attempts += 1;
    if (this.#retryTimer === undefined && !this.#isStopped) {
      this.#retryTimer = environment.setTimer(
        () => {
          this.#retryTimer = undefined;
          this.#open();
        },
        delayMs ?? Math.ceil(environment.random() * ceiling),
      );
    }
  }

  #tick(): void {
    const { environment } = this.#options;
    const now = environment.now();
    if (this.#socket !== undefined && now - this.#silentSinceMs > SILENCE_MS) {
      this.#drop();
      this.#retry();
    }
    this.#updateFreshness(now);
    this.#tickTimer = environment.setTimer(() => {
      this.#tick();
    }, TICK_MS);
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
    // In these states every frame advances `asOfMs`, and that alone must not rerender the page.
    const isSilent = isSame && ['live', 'frozen', 'connecting'].includes(next.freshness);
    this.#connection = isSilent ? Object.assign(this.#connection, change) : next;
    if (!isSilent) {
      for (const listener of this.#listeners) {
        listener();
      }
    }
  }
}
