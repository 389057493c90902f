import { bootstrapState, initialMembership, type Member } from '@skep/raft';

import { startUnlessDamaged } from '../checkers/anytime-damage-is-refused.ts';
import type { SimProcess } from '../core/sim-process.ts';
import type { SimMember } from '../raft/sim-member.ts';
import type { SimManager } from './sim-manager.ts';

export interface ManagerProcessPorts {
  readonly process: SimProcess;
  readonly newMember: (raftId: number) => SimMember<SimManager>;
  /** Sends join requests until one succeeds or the process crashes. */
  readonly requestJoin: (onJoined: (raftId: number) => void) => void;
}

/**
 * The manager process of a host. With an empty disk it joins the group. It keeps the resulting member across restarts,
 * until a demotion discards its disk.
 */
export class ManagerProcess {
  readonly process: SimProcess;
  readonly #ports: ManagerProcessPorts;
  #member: SimMember<SimManager> | undefined;
  #isEnabled = false;

  constructor(ports: ManagerProcessPorts) {
    this.#ports = ports;
    this.process = ports.process;
  }

  /** Bootstraps a single-member group and starts. */
  bootstrap(self: Member): void {
    this.#isEnabled = true;
    this.#member = this.#ports.newMember(self.raftId);
    this.#member.disk.format(bootstrapState([self]));
    this.#member.start();
  }

  /** Starts a single-member group whose first snapshot is a backup. */
  restore(self: Member, logIndex: number, data: Uint8Array): void {
    const snapshot = { meta: { logIndex, term: 1, membership: initialMembership([self]) }, data };
    this.#member = this.#ports.newMember(self.raftId);
    this.#member.disk.stage(
      [{ snapshot, entries: [], hardState: { term: 1, vote: 0, commit: logIndex } }],
      undefined,
    );
    this.#member.disk.sync();
    this.start();
  }

  /** Its Raft member, running or not. Undefined until it has joined. */
  get member(): SimMember<SimManager> | undefined {
    return this.#member;
  }

  /** Whether the host should run a manager. */
  get isEnabled(): boolean {
    return this.#isEnabled;
  }

  /** The running control plane, if any. */
  get plane(): SimManager | undefined {
    return this.#member?.isUp === true ? this.#member.application : undefined;
  }

  /** Starts the manager. Returns false if it rejects a corrupt log. */
  start(): boolean {
    this.#isEnabled = true;
    if (this.#member !== undefined) {
      return startUnlessDamaged(this.#member);
    }
    this.process.start();
    this.#ports.requestJoin((raftId) => {
      this.#member = this.#ports.newMember(raftId);
      this.#member.start();
    });
    return true;
  }

  crash(): void {
    if (this.#member === undefined) {
      this.process.crash();
    } else {
      this.#member.crash();
    }
  }

  /** Stops the manager and discards its disk after a demotion. */
  discard(): void {
    this.#isEnabled = false;
    if (this.process.isUp) {
      this.crash();
    }
    this.#member = undefined;
  }

  pause(): void {
    this.process.pause();
  }

  resume(): void {
    this.process.resume();
    this.#member?.pump();
  }
}
