import { errorMessage, isSwarmError } from '@skep/kernel';
import type { HostRequest } from '@skep/wire';

import type { VolumeReports } from '../../../cluster/dispatcher/nodes/volume-reports.ts';
import type { Controller, ControllerPorts, Term } from '../../../consensus/leadership/controller.ts';

const RETRY_MS = 2_000;
const SCRATCH_NAME = /^skep-drill-([a-zA-Z0-9-]+)-\d+$/;

export const scratchName = (id: string, index: number): string => `skep-drill-${id}-${String(index)}`;

export interface ScratchPorts extends ControllerPorts {
  readonly reports: Pick<VolumeReports, 'get' | 'nodeIds' | 'onReport'>;
  request(
    nodeId: string,
    request: Extract<HostRequest, { ask: 'removeVolume' | 'commitVolume' | 'discardTransfer' }>,
  ): Promise<unknown>;
}

/** The staged files of a running drill have no transfer, and must not be discarded as leftovers. */
export function withoutDrills(
  volumes: ScratchPorts['reports'],
  activeIds: ReadonlySet<string>,
): ScratchPorts['reports'] {
  return {
    nodeIds: () => volumes.nodeIds(),
    onReport: (callback) => volumes.onReport(callback),
    get: (nodeId) => {
      const report = volumes.get(nodeId);
      return report?.transferIds.some((id) => activeIds.has(id)) === true
        ? { ...report, transferIds: report.transferIds.filter((id) => !activeIds.has(id)) }
        : report;
    },
  };
}

/** Returns whether the volume is gone. It stays until the container of its check has stopped. */
export async function removeScratch(ports: ScratchPorts, nodeId: string, volume: string): Promise<boolean> {
  try {
    await ports.request(nodeId, { ask: 'removeVolume', volume, withEndedTasks: true });
    return true;
  } catch (error) {
    ports.log.debug({ nodeId, volume, err: errorMessage(error) }, 'failed to remove a scratch volume');
    return isSwarmError(error, 'not_found');
  }
}

/** Removes the scratch volumes that no drill uses, such as those of an earlier leader or of a node that was down. */
export class ScratchCollector implements Controller {
  readonly stop: () => void;
  readonly #ports: ScratchPorts;
  readonly #activeIds: ReadonlySet<string>;

  constructor(ports: ScratchPorts, term: Term, activeIds: ReadonlySet<string>) {
    this.#ports = ports;
    this.#activeIds = activeIds;
    this.stop = ports.reports.onReport((nodeId) => {
      if (this.#scratchOn(nodeId).length > 0) {
        term.wake(RETRY_MS);
      }
    });
  }

  async reconcile(): Promise<number | undefined> {
    const all = this.#ports.reports.nodeIds().flatMap((nodeId) => this.#scratchOn(nodeId));
    const unused = all.filter(({ id }) => !this.#activeIds.has(id));
    await Promise.all(unused.map(({ nodeId, name }) => removeScratch(this.#ports, nodeId, name)));
    return all.length === 0 ? undefined : RETRY_MS;
  }

  #scratchOn(nodeId: string): { readonly nodeId: string; readonly name: string; readonly id: string }[] {
    return (this.#ports.reports.get(nodeId)?.volumes ?? []).flatMap(({ name, storage }) => {
      const id = storage === 'disposable' ? SCRATCH_NAME.exec(name)?.[1] : undefined;
      return id === undefined ? [] : { nodeId, name, id };
    });
  }
}
