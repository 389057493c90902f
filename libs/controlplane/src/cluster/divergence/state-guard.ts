import type { Logger } from 'pino';

import type { Clock } from '@skep/kernel';
import type { AppliedEntry, Store } from '@skep/store';

import type { Autolock } from '../../consensus/autolock/autolock.ts';
import type { RaftHandle } from '../../consensus/driver/raft-handle.ts';
import type { Leadership } from '../../consensus/leadership/leadership.ts';
import type { FollowerServer } from '../broker/follower-server.ts';
import type { LeaderLink } from '../broker/leader-link.ts';
import { saveDiagnostics } from './diagnostics.ts';
import { DigestCheck } from './digest-check.ts';

export interface StateGuardPorts {
  readonly log: Logger;
  readonly clock: Clock;
  readonly nodeId: string;
  readonly raftDir: string;
  readonly store: Store;
  readonly raft: Pick<RaftHandle, 'status'>;
  readonly leadership: Pick<Leadership, 'isLeading' | 'stop'>;
  readonly leaderLink: Pick<LeaderLink, 'sendDigest'>;
  readonly followers: Pick<FollowerServer, 'sendDiverged'>;
  readonly keyLock: Pick<Autolock, 'key'>;
  onFatal(error: unknown): void;
}

/** Checks that this manager's state matches the others', and stops the manager if it diverges. */
export class StateGuard {
  readonly #ports: StateGuardPorts;
  readonly #check: DigestCheck;
  #isDiverged = false;

  constructor(ports: StateGuardPorts, everyEntries?: number) {
    this.#ports = ports;
    const { log, nodeId } = ports;
    this.#check = new DigestCheck(
      {
        log,
        nodeId,
        isLeading: () => ports.leadership.isLeading,
        votersCount: () => ports.raft.status().members.filter(({ role }) => role === 'voter').length,
        diverged: (divergedId, logIndex, { digest }) => {
          if (divergedId === nodeId) {
            this.diverged(logIndex, digest);
          } else {
            ports.followers.sendDiverged(divergedId, logIndex, digest);
          }
        },
      },
      everyEntries,
    );
  }

  /** Computes and reports the digest if one is due. Hashing the changes of all entries at once would block the event loop. */
  applied({ logIndex }: Pick<AppliedEntry, 'logIndex'>): void {
    if (!this.#ports.store.isMigrated) {
      // Managers may differ in what the migration aligns.
      return;
    }
    const entriesLeft = this.#check.entriesUntilDue(logIndex);
    if (entriesLeft > 0) {
      this.#ports.store.prepareDigest(entriesLeft);
    } else {
      const digest = this.#ports.store.digest();
      this.#check.record(this.#ports.nodeId, logIndex, digest);
      this.#ports.leaderLink.sendDigest(logIndex, digest);
    }
  }

  /** Records the digest of another manager. */
  record(nodeId: string, logIndex: number, digest: string): void {
    this.#check.record(nodeId, logIndex, digest);
  }

  /** Saves diagnostics and stops this manager, because its state cannot be trusted. */
  diverged(logIndex: number, digestOfOthers: string): void {
    if (this.#isDiverged) {
      return;
    }
    this.#isDiverged = true;
    const { raftDir, nodeId, clock, store } = this.#ports;
    const end = (error: unknown): void => {
      this.#ports.onFatal(error);
    };
    // It must make no further decisions.
    this.#ports.leadership.stop();
    saveDiagnostics(
      {
        raftDir,
        keyEncryptionKey: this.#ports.keyLock.key,
        nodeId,
        logIndex,
        ownDigest: this.#check.own(logIndex),
        digestOfOthers,
        atMs: clock.nowMs(),
      },
      store,
    ).then(end, end);
  }
}
