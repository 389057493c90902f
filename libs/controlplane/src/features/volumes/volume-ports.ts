import type { Timers } from '@skep/kernel';
import type { HostResponse, VolumeRequest, VolumeSetRequest } from '@skep/wire';

import type { VolumeReports } from '../../cluster/dispatcher/nodes/volume-reports.ts';
import type { LoopPorts } from '../../cluster/loops/leader-loops.ts';

/**
 * The dependencies of the volume controllers. All timers and I/O go through them, so the controllers run in the
 * simulator.
 */
export interface VolumePorts extends LoopPorts {
  readonly timers: Timers;
  readonly reports: Pick<VolumeReports, 'get' | 'nodeIds' | 'onReport'>;
  /** @throws SwarmError from the node; `unavailable` or `deadline_exceeded` when it does not respond. */
  request<R extends VolumeRequest | VolumeSetRequest>(
    nodeId: string,
    request: R,
  ): Promise<HostResponse<R['ask']>>;
}
