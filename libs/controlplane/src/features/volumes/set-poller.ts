import { errorMessage } from '@skep/kernel';
import type { SetReport, SetReports } from '@skep/orchestrator';
import type { SetStatus } from '@skep/wire';

import type { VolumePorts } from './volume-ports.ts';

interface Polled {
  readonly sessionEpoch: unknown;
  /** When the request was sent, so that ages stay upper bounds. */
  readonly atMs: number;
  readonly statuses: readonly SetStatus[];
}

/** A report that is older than this shows the lag as growing. */
const FRESH_MS = 12_000;

/** Collects the state of the volume sets from their nodes. Lags change all the time, so they stay out of the store. */
export class SetPoller {
  readonly #ports: VolumePorts;
  readonly #onChange: () => void;
  readonly #polled = new Map<string, Polled>();
  readonly #running = new Map<string, Promise<void>>();
  readonly #triedAtMs = new Map<string, number>();

  constructor(ports: VolumePorts, onChange: () => void) {
    this.#ports = ports;
    this.#onChange = onChange;
  }

  /** The nodes whose last volume report lists a set. */
  nodeIds(): string[] {
    const { reports } = this.#ports;
    return reports.nodeIds().filter((nodeId) => (reports.get(nodeId)?.setIds?.length ?? 0) > 0);
  }

  reports(): SetReports {
    const { reports, clock } = this.#ports;
    const nowMs = clock.monotonicMs();
    const known = new Map<string, SetReport[]>();
    for (const nodeId of reports.nodeIds()) {
      const { setIds = [] } = reports.get(nodeId) ?? {};
      const { statuses = [], atMs = nowMs } = this.#current(nodeId) ?? {};
      const listed = statuses.filter(({ setId }) => setIds.includes(setId));
      if (listed.length === setIds.length) {
        known.set(
          nodeId,
          listed.map((status) => aged(status, nowMs - atMs)),
        );
      }
    }
    return known;
  }

  /** Polls each node that was not polled within `intervalMs`. Never rejects. */
  async poll(intervalMs: number): Promise<void> {
    const nowMs = this.#ports.clock.monotonicMs();
    const nodeIds = new Set(this.nodeIds());
    for (const known of [this.#polled, this.#triedAtMs]) {
      [...known.keys()].filter((nodeId) => !nodeIds.has(nodeId)).forEach((nodeId) => known.delete(nodeId));
    }
    const due = [...nodeIds].filter(
      (nodeId) => nowMs - (this.#triedAtMs.get(nodeId) ?? -Infinity) >= intervalMs,
    );
    await Promise.all(due.map((nodeId) => this.#running.get(nodeId) ?? this.#start(nodeId)));
  }

  /** Makes the next poll of a node due. */
  expire(nodeId: string): void {
    this.#triedAtMs.delete(nodeId);
  }

  #start(nodeId: string): Promise<void> {
    const ports = this.#ports;
    const sent = { atMs: ports.clock.monotonicMs(), sessionEpoch: sessionEpochOf(ports, nodeId) };
    this.#triedAtMs.set(nodeId, sent.atMs);
    const running = ports
      .request(nodeId, { ask: 'inspectSets' })
      .then((statuses) => void this.#polled.set(nodeId, { ...sent, statuses }))
      .catch((error: unknown) =>
        ports.log.debug({ nodeId, err: errorMessage(error) }, 'failed to inspect volume sets'),
      )
      .finally(() => {
        this.#running.delete(nodeId);
        this.#onChange();
      });
    this.#running.set(nodeId, running);
    return running;
  }

  #current(nodeId: string): Polled | undefined {
    const polled = this.#polled.get(nodeId);
    return polled?.sessionEpoch === sessionEpochOf(this.#ports, nodeId) ? polled : undefined;
  }
}

export const sessionEpochOf = (ports: VolumePorts, nodeId: string): unknown =>
  ports.view((tx) => tx.get('node', nodeId)?.sessionEpoch);

function aged(status: SetStatus, elapsedMs: number): SetReport {
  const { snapshot } = status;
  if (snapshot === undefined) {
    return status;
  }
  const ageMs = snapshot.ageMs + elapsedMs;
  return {
    ...status,
    snapshot: { ...snapshot, ageMs },
    lagMs: elapsedMs < FRESH_MS ? snapshot.ageMs : ageMs,
  };
}
