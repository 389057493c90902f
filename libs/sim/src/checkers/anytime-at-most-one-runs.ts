import { Violation } from '@skep/orchestrator/checkers';

import type { SimContainer } from '../swarm/sim-engine.ts';

const SERVICE_LABEL = 'com.docker.swarm.service.name';

/** anytime_atMostOneRuns: the given services never have two running containers, also on nodes that nothing reaches. */
export class AnytimeAtMostOneRuns {
  readonly #services: readonly string[];
  readonly #latest = new Map<string, SimContainer>();

  constructor(services: readonly string[]) {
    this.#services = services;
  }

  onContainer(container: SimContainer): void {
    const { [SERVICE_LABEL]: service = '', 'skep.one-off': oneOff } = container.labels;
    if (container.state !== 'running' || oneOff !== undefined || !this.#services.includes(service)) {
      return;
    }
    const previous = this.#latest.get(service);
    if (previous?.state === 'running') {
      throw new Violation(
        'anytime_atMostOneRuns',
        `tasks ${previous.taskId} and ${container.taskId} of ${service} both run`,
      );
    }
    this.#latest.set(service, container);
  }
}
