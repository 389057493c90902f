import type { Logger } from 'pino';

import type { ChangesState } from '../../../consensus/state/state-access.ts';

export interface NodeUpdatePorts extends ChangesState {
  readonly log: Logger;
  readonly newId: () => string;
}
