import type { ControllerFailure } from '@skep/model';

/** Work that runs only while this manager has a given role. Both methods are synchronous and are called alternately. */
export interface LeaderDuty {
  start(): void;
  stop(): void;
  /** Set while its work keeps failing. */
  readonly failure?: ControllerFailure | undefined;
}

/**
 * A `leader` duty needs a migrated state. An `anyLeader` duty also runs on an interim leader, which is one that waits for
 * the other managers' upgrade. A `follower` duty runs whenever this manager does not lead, which includes elections.
 */
export type DutyRole = 'leader' | 'anyLeader' | 'follower';

type Role = 'leader' | 'interimLeader' | 'follower';

const DUTY_ROLES: Readonly<Record<Role, readonly DutyRole[]>> = {
  leader: ['leader', 'anyLeader'],
  interimLeader: ['anyLeader'],
  follower: ['follower'],
};

/** The duties of one feature. A duty that has both roles is restarted at each role change. */
export type DutySet = Readonly<Record<'leader' | 'follower', readonly LeaderDuty[]>>;

/**
 * Starts the leader duties when this manager is elected and has applied the first entry of its own term, and stops them
 * when it loses the leadership. Before that entry, its state may be older than what was acknowledged to clients.
 */
export class Leadership {
  /** In the order in which they start. */
  readonly #duties = new Set<{ readonly duty: LeaderDuty; readonly role: DutyRole }>();
  readonly #isMigrated: () => boolean;
  /** The role whose duties are running; undefined after {@link stop}. */
  #role: Role | undefined = 'follower';
  #isElected = false;
  #term = 0;
  #appliedTerm = 0;

  constructor(duties: readonly LeaderDuty[], isMigrated: () => boolean = () => true) {
    this.#isMigrated = isMigrated;
    duties.forEach((duty) => this.add(duty));
  }

  get isLeading(): boolean {
    return this.#role === 'leader' || this.#role === 'interimLeader';
  }

  /** Adds a duty, and starts it if this manager has the role. Returns a function that stops and removes it. */
  add(duty: LeaderDuty, role: DutyRole = 'leader'): () => void {
    const entry = { duty, role };
    const isDue = (): boolean => this.#role !== undefined && DUTY_ROLES[this.#role].includes(role);
    this.#duties.add(entry);
    if (isDue()) {
      duty.start();
    }
    return () => {
      if (this.#duties.delete(entry) && isDue()) {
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
      const leaderRole = this.#isMigrated() ? 'leader' : 'interimLeader';
      this.#become(this.#isElected && this.#appliedTerm === this.#term ? leaderRole : 'follower');
    }
  }

  #become(role: Role | undefined): void {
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

  #dutiesOf(role: Role | undefined): LeaderDuty[] {
    const roles = role === undefined ? [] : DUTY_ROLES[role];
    return [...this.#duties].flatMap((entry) => (roles.includes(entry.role) ? entry.duty : []));
  }
}
