import { isDeepEqual } from '@skep/kernel';
import { WireEgress } from '@skep/wire';
import type { Logger } from 'pino';
import { z } from 'zod';

import { StateFile } from './state-file.ts';
import type { LocalContainer } from './state.ts';

const ByService = z.record(z.string(), WireEgress);
export type EgressByService = Readonly<z.infer<typeof ByService>>;

/** Keeps the egress limits of the local services, so that a restarted swarmd applies them before it has its assignments. */
export class EgressStore {
  readonly #file: StateFile<EgressByService>;
  #current: EgressByService = {};

  constructor(directory: string, logger: Logger) {
    this.#file = new StateFile(directory, 'egress.json', ByService);
    try {
      this.#current = this.#file.read() ?? {};
    } catch (err) {
      logger.warn({ err }, 'failed to read the saved egress limits');
    }
  }

  get current(): EgressByService {
    return this.#current;
  }

  /** A container keeps its limits after its task has lost its assignment, because it may run on for a while. */
  update(assigned: EgressByService, containers: Iterable<LocalContainer>): EgressByService {
    const inUse = new Set([...containers].map(({ serviceId }) => serviceId));
    const kept = Object.entries(this.#current).filter(([serviceId]) => inUse.has(serviceId));
    const next = { ...Object.fromEntries(kept), ...assigned };
    if (!isDeepEqual(next, this.#current)) {
      this.#current = next;
      this.#file.write(next, { isDurable: false });
    }
    return this.#current;
  }
}
