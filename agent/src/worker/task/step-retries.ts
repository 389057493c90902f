import { isSwarmError } from '@skep/kernel';
import type { TaskStatus } from '@skep/model';

/** Retry interval while a secret or config has not arrived. */
const PAYLOAD_RETRY_MS = 500;
/** Retry interval while a volume is stale or its data is missing. */
const FENCE_RETRY_MS = 500;
/** Retry interval and limit for a host port that Docker may be about to release. */
const PORT_RETRY_MS = 1_000;
const PORT_RETRIES_MAX = 60;

interface Retry {
  readonly delayMs: number;
  readonly wait?: Pick<TaskStatus, 'message' | 'reason'>;
}

/** Decides which errors make one task wait instead of fail. */
export class StepRetries {
  #portRetries = 0;

  after(step: 'prepare' | 'start', error: unknown): Retry | undefined {
    if (!isSwarmError(error)) {
      return undefined;
    }
    const { code, details, message } = error;
    if (step === 'prepare' && code === 'unavailable' && details['isPayload'] === true) {
      return { delayMs: PAYLOAD_RETRY_MS };
    }
    if (details['isFenced'] === true) {
      return { delayMs: FENCE_RETRY_MS, wait: { message: `waiting: ${message}` } };
    }
    if (details['isHandover'] !== true || this.#portRetries >= PORT_RETRIES_MAX) {
      return undefined;
    }
    this.#portRetries += 1;
    const port = String(details['port']);
    return {
      delayMs: PORT_RETRY_MS,
      wait: { message: `waiting for port ${port}`, reason: { code: 'start.port', params: { port } } },
    };
  }
}
