import { errorMessage, isDeepEqual } from '@skep/kernel';
import { isDataDirectory, type CopyMark, type Volume } from '@skep/model';
import { VolumeIndex, dueMarkOf } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';

import type { VolumePorts } from './volume-ports.ts';

const RETRY_MS = 2_000;

/** Sends each decision about a copy to its node, until a report of the node confirms it. */
export class MarkSender {
  readonly #ports: VolumePorts;
  #sent = new Map<string, { readonly mark: CopyMark; retryAtMs: number }>();

  constructor(ports: VolumePorts) {
    this.#ports = ports;
  }

  /** Returns the delay until the next call, if a mark is unconfirmed. */
  sendDue(): number | undefined {
    const { clock, log } = this.#ports;
    const earlier = this.#sent;
    this.#sent = new Map();
    for (const { copy, mark } of this.#ports.view((tx) => this.#due(tx))) {
      const last = earlier.get(copy.id);
      const isWaiting =
        last !== undefined && isDeepEqual(last.mark, mark) && clock.monotonicMs() < last.retryAtMs;
      const attempt = isWaiting ? last : { mark, retryAtMs: Infinity };
      this.#sent.set(copy.id, attempt);
      if (!isWaiting) {
        void this.#ports
          .request(copy.nodeId, { ask: 'markVolume', volume: copy.name, mark })
          .catch((error: unknown) =>
            log.debug({ copy: copy.id, err: errorMessage(error) }, 'failed to mark a volume'),
          )
          .finally(() => (attempt.retryAtMs = clock.monotonicMs() + RETRY_MS / 2));
      }
    }
    return this.#sent.size === 0 ? undefined : RETRY_MS;
  }

  #due(tx: ReadTx): { readonly copy: Volume; readonly mark: CopyMark }[] {
    const index = new VolumeIndex(tx);
    return tx.list('volume').flatMap((copy) => {
      const report = this.#ports.reports.get(copy.nodeId);
      const mark = report && dueMarkOf(index, copy);
      if (report === undefined || mark === undefined) {
        return [];
      }
      const isThere = isDataDirectory(copy.name) || report.volumes.some(({ name }) => name === copy.name);
      return isThere ? { copy, mark } : [];
    });
  }
}
