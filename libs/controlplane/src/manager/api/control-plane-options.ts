import type { Clock } from '@skep/kernel';
import type { BackupDestinationSpec } from '@skep/model';
import type { BootstrapSettings } from '@skep/wire';
import type { Logger } from 'pino';

import type { LoopPorts } from '../../cluster/loops/leader-loops.ts';
import type { RaftOrigin } from '../../consensus/driver/raft-handle.ts';
import type { LeaderDuty } from '../../consensus/leadership/leadership.ts';

export interface ControlPlaneOptions {
  /** `<data root>/node`: the node's key, certificate and root CA. Read-only for the control plane. */
  readonly nodeDir: string;
  /** `<data root>/raft`: created with mode 0700. */
  readonly raftDir: string;
  readonly listen: { readonly host: string; readonly port: number };
  /** `host` or `host:port` at which agents and other managers reach this one. */
  readonly advertiseAddr: string;
  /** `https://host:port` of the REST API, advertised to the other managers. */
  readonly apiUrl?: string;
  /** Called when the node advertises another IP address. Returns the new `apiUrl`. */
  readonly onAddressChanged?: (ip: string) => string;
  /** What to do when there is no state on disk. `source` is the destination that a restored state was read from. */
  readonly origin: RaftOrigin & { readonly source?: BackupDestinationSpec | undefined };
  /** Decrypts the data key of a locked manager. */
  readonly keyEncryptionKey?: Uint8Array;
  /** Settings of a new cluster. Defaults to `<data root>/node/bootstrap.json`. */
  readonly bootstrap?: BootstrapSettings;
  readonly log: Logger;
  readonly clock?: Clock;
  /** Overrides the control loops that run on the leader. */
  readonly loops?: (ports: LoopPorts) => LeaderDuty;
  /** Decodes a stack revision that the edge has packed. Images that a revision references are not pruned. */
  readonly readStackCopy?: (packed: string) => string;
  /** Called when the process must exit: an entry cannot be applied, or the Raft thread failed. */
  readonly onFatal: (error: unknown) => void;
  /** Number of log entries between state digest comparisons. Defaults to 1,000. */
  readonly digestEveryEntries?: number;
  /** The Raft tick interval, for tests. Defaults to 50 ms. */
  readonly raftTickMs?: number;
}
