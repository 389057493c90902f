import { Listeners } from '@skep/kernel';
import type { VolumeReport } from '@skep/wire';

/** The last volume report of each node that has a session with this leader. */
export class VolumeReports {
  readonly #reports = new Map<string, VolumeReport>();
  readonly #onReport = new Listeners<string>();

  get(nodeId: string): VolumeReport | undefined {
    return this.#reports.get(nodeId);
  }

  nodeIds(): string[] {
    return [...this.#reports.keys()];
  }

  record(nodeId: string, report: VolumeReport): void {
    this.#reports.set(nodeId, report);
    this.#onReport.emit(nodeId);
  }

  /** A report is only valid during its session: the node can create volumes while it is disconnected. */
  forget(nodeId: string): void {
    this.#reports.delete(nodeId);
  }

  clear(): void {
    this.#reports.clear();
  }

  /** Returns the function that unsubscribes. */
  onReport(callback: (nodeId: string) => void): () => void {
    return this.#onReport.add(callback);
  }
}
