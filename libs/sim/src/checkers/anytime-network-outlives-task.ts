import { isTerminalState, type Task } from '@skep/model';
import { Violation } from '@skep/orchestrator/checkers';

/** The networks assigned to a host: their IDs, and endpoints as `<task>/<network>`. */
export interface AssignedNetworks {
  readonly networks: ReadonlySet<string>;
  readonly endpoints: ReadonlySet<string>;
}

/**
 * anytime_networkOutlivesTask: while a task's container runs, its networks and endpoints stay assigned to its host,
 * regardless of the desired state. `tasks` are those with running containers on the host.
 */
export function checkNetworks(assigned: AssignedNetworks, tasks: readonly Task[]): void {
  for (const { id, serviceName, slot, status, desiredState, networks } of tasks) {
    const missing = networks.find(
      ({ networkId }) => !assigned.networks.has(networkId) || !assigned.endpoints.has(`${id}/${networkId}`),
    );
    if (missing !== undefined && !isTerminalState(status.state)) {
      throw new Violation(
        'anytime_networkOutlivesTask',
        `task ${id} of ${serviceName}.${String(slot)} is running (desired state ${desiredState}), but its network ${missing.networkId} was removed`,
      );
    }
  }
}
