import type { StackMoveView, StackRestoreView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { retryWhileNoLeader } from '../../connection/retry.ts';
import { print } from '../../terminal/output.ts';
import { ByteProgress } from '../../wait/byte-progress.ts';
import { timeoutMs, waitForConvergence, type WaitFlags } from '../../wait/flags.ts';
import { pollUntilDone } from '../../wait/poll.ts';
import { servicesOf } from '../../wait/stack-deploy.ts';

/** The restore or the move of a stack. */
export interface StackOperation<V> {
  readonly verb: 'restore' | 'move';
  readonly stack: string;
  readonly read: (signal: AbortSignal) => Promise<{ readonly item?: V | undefined }>;
}

export const continuesHint = ({ verb, stack }: Omit<StackOperation<unknown>, 'read'>): string =>
  `The ${verb} continues.\n  Progress: swarm stack ${verb} ${stack} --status\n  Cancel:   swarm stack ${verb} ${stack} --cancel`;

/** Shows the progress of an operation, and returns its final state. */
export async function waitForEnd<V extends StackRestoreView | StackMoveView>(
  operation: StackOperation<V>,
  flags: WaitFlags,
): Promise<V> {
  const { verb, stack, read } = operation;
  const progress = new ByteProgress(flags.quiet !== true);
  try {
    return await pollUntilDone({
      limitMs: timeoutMs(flags),
      detachHint: continuesHint(operation),
      onOutage: (error) => progress.showOutage(error),
      check: async (signal) => {
        const { item } = await read(signal);
        if (item === undefined) {
          throw new SwarmError('not_found', `stack ${stack} has no recent ${verb}`);
        }
        if (item.endedAtMs !== undefined) {
          return item;
        }
        progress.show({
          title: `${verb} of ${stack}: ${item.phase}`,
          bytes: item.transfers.reduce((sum, { bytes }) => sum + bytes, 0),
          retryReason: item.transfers.find(({ error }) => error !== undefined)?.error,
        });
        return undefined;
      },
    });
  } finally {
    progress.line.clear();
  }
}

/** Waits for an operation whose cancellation was requested. @throws SwarmError if it has completed instead. */
export async function waitForCancellation<V extends StackRestoreView | StackMoveView>(
  operation: StackOperation<V>,
  flags: WaitFlags,
): Promise<void> {
  const { error } = await waitForEnd(operation, flags);
  const subject = `${operation.verb} of stack ${operation.stack}`;
  if (error === undefined) {
    throw new SwarmError('failed_precondition', `the ${subject} completed before it could be cancelled`);
  }
  print(`The ${subject} has ended: ${error}`);
}

export async function waitForStart(connection: Connection, stack: string, flags: WaitFlags): Promise<void> {
  const services = await retryWhileNoLeader(() => servicesOf(connection, stack));
  if (services.some(({ stopped }) => stopped !== undefined)) {
    print(`To start it: swarm stack start ${stack}`);
  } else {
    await waitForConvergence(connection, services, flags);
  }
}
