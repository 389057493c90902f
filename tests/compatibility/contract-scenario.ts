import type { Client, Operation } from '@skep/contract';
import type { UserRole } from '@skep/model';

import type { ClientLab } from './client-lab.ts';

export interface ScenarioContext {
  /** Calls an operation with the released client: as the role under test if it may, else as the administrator. */
  readonly call: Client['call'];
  /** Reports whether the release has an operation. */
  readonly has: (operation: Operation) => boolean;
  readonly role: UserRole;
  /** The roles that the release knows. */
  readonly roles: readonly string[];
  /** Name for the objects that the scenario creates, unique per run. */
  readonly name: string;
  readonly lab: ClientLab;
}

/** Calls of the released client. A scenario runs once for each role from `lowestRole` up. */
export interface Scenario {
  readonly title: string;
  readonly lowestRole?: UserRole;
  /** Releases without this operation do not have the feature. */
  readonly requires?: Operation;
  readonly run: (context: ScenarioContext) => Promise<void>;
}
