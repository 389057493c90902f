import { processTimers } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';
import { restoredLabels } from '@skep/orchestrator/control/stack-restore/stack-copy';
import type { Logger } from 'pino';

import { HostClient } from '../cluster/broker/host-client.ts';
import type { LeaderStreams } from '../cluster/broker/leader-streams.ts';
import type { Dispatcher } from '../cluster/dispatcher/dispatcher.ts';
import { ControllerLoop } from '../consensus/leadership/controller.ts';
import type { Replica } from '../consensus/state/replica.ts';
import type { ComponentPorts } from '../consensus/state/state-access.ts';
import { withoutDrills } from '../features/backups/drill/scratch-volumes.ts';
import { InventoryController, type InventoryPorts } from '../features/volumes/inventory-controller.ts';
import { TransferController } from '../features/volumes/transfer-controller.ts';
import type { StageRequest, StagedVolume, TransferPorts } from '../features/volumes/transfer-work.ts';
import type { ControlPlane } from './api/control-plane-api.ts';

const REQUEST_TIMEOUT_MS = 30_000;

interface Parts {
  readonly replica: Replica;
  readonly dispatcher: Dispatcher;
  readonly streams: LeaderStreams;
  readonly drills: { readonly activeIds: ReadonlySet<string> };
  readonly backups: Pick<ControlPlane['backups'], 'listCopies' | 'stage'>;
}

/** Connects the volume controllers to the sessions, the store and the backups of a real manager. */
export function volumeDuties(
  base: ComponentPorts & { readonly log: Logger },
  parts: Parts,
): {
  readonly inventory: ControllerLoop<InventoryController>;
  readonly transfers: ControllerLoop<TransferController>;
} {
  const { replica, dispatcher } = parts;
  const client = new HostClient({ openStream: (request) => Promise.resolve(parts.streams.open(request)) });
  const ports: InventoryPorts & TransferPorts = {
    ...base,
    timers: processTimers,
    reports: withoutDrills(dispatcher.volumes, parts.drills.activeIds),
    onApplied: (callback) => replica.store.onApplied(callback),
    onRestored: (callback) => replica.store.onRestored(callback),
    request: (nodeId, request) => client.request(nodeId, request, REQUEST_TIMEOUT_MS),
    connectedNodeIds: () => dispatcher.connectedNodeIds(),
    stage: async (request) => {
      const staged = await stage(parts.backups, request);
      return {
        ...staged,
        labels: base.view((tx) => restoredLabels(tx, request.to.transferId, staged.labels)),
      };
    },
  };
  return {
    inventory: new ControllerLoop(ports, (term) => new InventoryController(ports, term)),
    transfers: new ControllerLoop(ports, (term) => new TransferController(ports, term)),
  };
}

async function stage(backups: Parts['backups'], request: StageRequest): Promise<StagedVolume> {
  const { backup, sourceName, to, signal, onProgress } = request;
  const copy = (await backups.listCopies()).find(
    (each) => each.backup === backup.name && each.node === backup.node && each.name === sourceName,
  );
  if (copy === undefined) {
    throw new SwarmError(
      'not_found',
      `volume ${sourceName} on ${backup.node} is no longer in ${backup.name}`,
    );
  }
  return backups.stage(copy, to, {
    ...(backup.passphrase === undefined ? {} : { passphrase: backup.passphrase }),
    signal,
    onProgress: (bytes) => {
      onProgress(bytes, copy.sizeBytes);
    },
  });
}
