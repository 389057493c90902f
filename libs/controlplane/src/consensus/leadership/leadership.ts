import type { ControllerFailure } from '@skep/model';

/** Work that runs only while this manager has a given role. Both methods are synchronous and are called alternately. */
export interface LeaderDuty {
  start(): void;
  stop(): void;
  /** Set while its work keeps failing. */
  readonly failure?: ControllerFailure | undefined;
}

/** A `follower` duty runs whenever the leader duties do not, which includes elections. */
export type DutyRole = 'leader' | 'follower';

/** The duties of one feature. A duty that has both roles is restarted at each role change. */
export type DutySet = Readonly<Record<DutyRole, readonly LeaderDuty[]>>;

/**
 * Starts the leader duties when this manager is elected and has applied the first entry of its own term, and stops them
 * when it loses the leadership. Before that entry, its state may be older than what was acknowledged to clients.
 */
export class Leadership {
  readonly #duties: Record<DutyRole, Set<LeaderDuty>>;
  /** The role whose duties are running; undefined after {@link stop}. */
  #role: DutyRole | undefined = 'follower';
  #isElected = false;
  #term = 0;
  #appliedTerm = 0;

  constructor(duties: readonly LeaderDuty[]) {
    this.#duties = { leader: new Set(duties), follower: new Set() };
  }

  get isLeading(): boolean {
    return this.#role === 'leader';
  }

  /** Adds a duty, and starts it if this manager has the role. Returns a function that stops and removes it. */
  add(duty: LeaderDuty, role: DutyRole = 'leader'): () => void {
    this.#duties[role].add(duty);
    if (this.#role === role) {
      duty.start();
    }
    return () => {
      if (this.#duties[role].delete(duty) && this.#role === role) {
        duty.stop();
      }
    };
  }

  failures(): ControllerFailure[] {
    return this.#dutiesOf(this.#role).flatMap(({ failure }) => failure ?? []);
  }

  /** Records the latest Raft status. */
  observe(status: { readonly isElected: boolean; readonly term: number }): void {
    if (this.isLeading && status.term !== this.#term) {
      // The leadership was lost and won again between two observations.
      this.#become('follower');
    }
    this.#isElected = status.isElected;
    this.#term = status.term;
    this.#updateRole();
  }

  /** Records the term of the last applied entry. */
  applied(term: number): void {
    this.#appliedTerm = term;
    this.#updateRole();
  }

  /** Stops all duties permanently. */
  stop(): void {
    this.#become(undefined);
  }

  #updateRole(): void {
    if (this.#role !== undefined) {
      this.#become(this.#isElected && this.#appliedTerm === this.#term ? 'leader' : 'follower');
    }
  }

  #become(role: DutyRole | undefined): void {
    const previous = this.#role;
    if (role === previous) {
      return;
    }
    this.#role = role;
    for (const duty of this.#dutiesOf(previous).reverse()) {
      duty.stop();
    }
    for (const duty of this.#dutiesOf(role)) {
      duty.start();
    }
  }

  #dutiesOf(role: DutyRole | undefined): LeaderDuty[] {
    return role === undefined ? [] : [...this.#duties[role]];
  }
}
