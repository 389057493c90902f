import { ControllerLoop } from '@skep/controlplane';
import { DeploymentController } from '@skep/controlplane/deployments';
import type { Deployment, DeploymentState } from '@skep/model';
import { Violation } from '@skep/orchestrator/checkers';
import type { AppliedEntry, ReadTx } from '@skep/store';

import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

/**
 * Runs the deployment controller for the releases of Git sync and the image watch. A deployment that was live never
 * fails afterwards, and in the end each has a result, with at most one live deployment per stack or service.
 */
export class DeploymentsExtension implements WorldExtension {
  readonly #deployments = new Map<string, Deployment>();
  readonly figures = { deploymentsLive: 0, deploymentsFailed: 0 };

  duties({ ports, watch }: ManagerParts): Duties {
    return {
      leader: [new ControllerLoop(ports, (term) => new DeploymentController({ ...ports, watch }, term))],
    };
  }

  onApplied(_tx: ReadTx, { events }: AppliedEntry): void {
    for (const event of events.filter((each) => each.kind === 'deployment')) {
      if (event.new === undefined) {
        this.#deployments.delete(event.id);
      } else {
        this.#onChange(event.old, event.new);
      }
    }
  }

  #onChange(before: Deployment | undefined, after: Deployment): void {
    const { id, name, state, liveAtMs, counts } = after;
    const became = (result: DeploymentState): boolean => state === result && before?.state !== result;
    this.#deployments.set(id, after);
    this.figures.deploymentsLive += Number(became('live'));
    this.figures.deploymentsFailed += Number(became('failed'));
    const hasChangedResult =
      before?.liveAtMs !== undefined &&
      (liveAtMs !== before.liveAtMs || !['live', 'superseded'].includes(state));
    if (hasChangedResult || (state === 'live' && Object.keys(counts).some((each) => each !== 'live'))) {
      throw new Violation(
        'anytime_liveIsFinal',
        `deployment ${id} of ${name} is ${state}: ${JSON.stringify(counts)}`,
      );
    }
  }

  problem(): Problem | undefined {
    for (const [name, all] of Map.groupBy(this.#deployments.values(), (each) => each.name)) {
      const states = all.map(({ state }) => state);
      if (states.includes('inProgress') || states.indexOf('live') !== states.lastIndexOf('live')) {
        return {
          property: 'eventually_deploymentsHaveResults',
          text: `the deployments of ${name} are ${states.join(', ')}`,
        };
      }
    }
    return undefined;
  }
}
