import type { Clock, Timers } from '@skep/kernel';
import type { ManagerAddress } from '@skep/wire';
import type { Logger } from 'pino';

import type { ChangesStateInBatches } from '../../consensus/state/state-access.ts';

export interface DispatcherPorts extends ChangesStateInBatches {
  /** The node ID of this manager. */
  readonly nodeId: string;
  readonly clock: Clock;
  /** Defaults to the process timers. */
  readonly timers?: Timers;
  readonly log: Logger;
  readonly newId: () => string;
  managers(): readonly ManagerAddress[];
  leaderAddr(): string | undefined;
  /** Defaults to true. */
  readonly isMigrated?: () => boolean;
}
