import type { Preview, Volume } from '@skep/model';
import { completeRemoval } from '@skep/orchestrator/features/previews/preview-commands';
import { activeSeedTransfers } from '@skep/orchestrator/features/previews/preview-seed';
import type { ReadTx } from '@skep/store';

import { leaderContext } from '../../consensus/state/state-access.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import type { PreviewPorts } from './preview-ports.ts';

/**
 * Runs the next steps to remove the stack of a preview with its data, or with `only` some volumes. Returns false if it
 * must wait for the nodes. Repeating it is safe.
 */
export async function deleteStep<C extends Requester>(
  ports: PreviewPorts<C>,
  preview: Preview,
  signal: AbortSignal,
  only?: (volume: string) => boolean,
): Promise<boolean> {
  const { id } = preview;
  const volumesOf = (tx: ReadTx): Volume[] =>
    tx.list('volume').filter(({ name }) => name.startsWith(`${id}_`) && only?.(name) !== false);
  if (ports.view((tx) => tx.byName('stack', id) !== undefined)) {
    await ports.stacks.remove(id, ports.systemCaller());
  }
  // A service is deleted with its last task.
  if (ports.view((tx) => tx.find('service', 'stack', id).length > 0)) {
    return false;
  }
  signal.throwIfAborted();
  await ports.deleteData(preview, only);
  // The next volumes with these names must not find their records.
  if (ports.view((tx) => volumesOf(tx).length === 0)) {
    return true;
  }
  // The inventory keeps the record of an absent volume that may have moved, as after a restore of the cluster.
  await ports.update(leaderContext(ports), (tx) => {
    signal.throwIfAborted();
    volumesOf(tx)
      .filter(({ observed }) => observed?.missing === 'absent')
      .forEach((each) => tx.remove('volume', each.id));
  });
  return false;
}

/** Runs the next steps of a removal. Returns false if it must wait for the nodes. Repeating it is safe. */
export async function removeStep<C extends Requester>(
  ports: PreviewPorts<C>,
  preview: Preview,
  term: AbortSignal,
): Promise<boolean> {
  if (preview.isAdmitted === true) {
    const transfers = ports.view((tx) => activeSeedTransfers(tx, preview));
    if (transfers.length > 0) {
      await ports.update(leaderContext(ports), (tx) => {
        transfers.forEach((each) => tx.patch('volumeTransfer', each, { isCancelRequested: true }));
      });
      return false;
    }
    if (!(await deleteStep(ports, preview, term))) {
      return false;
    }
  }
  await ports.update(leaderContext(ports), (tx) => {
    term.throwIfAborted();
    completeRemoval(tx, preview.id);
  });
  return true;
}
