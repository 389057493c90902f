import { errorMessage, isSwarmError } from '@skep/kernel';
import type { Stack } from '@skep/model';

import { ControllerLoop, type ControllerPorts } from '../../consensus/leadership/controller.ts';
import type { LeaderDuty } from '../../consensus/leadership/leadership.ts';
import type { ChangesState } from '../../consensus/state/state-access.ts';
import type { ComposeReader } from './compose-reader.ts';

export interface MigrationPorts extends ChangesState, ControllerPorts {
  readonly nodeId: string;
  readonly compose: Pick<ComposeReader, 'clean'>;
}

const RETRY_MS = 60_000;

/** Removes secrets from the Compose files that earlier versions stored. It completes once per process. */
export function sourceMigration(ports: MigrationPorts): LeaderDuty {
  let isDone = false;
  return new ControllerLoop(ports, ({ signal }) => ({
    reconcile: async () => {
      try {
        isDone ||= await migrateAll(ports, signal);
      } catch (error: unknown) {
        ports.log.warn({ reason: errorMessage(error) }, 'failed to remove secrets from stored compose files');
      }
      return isDone ? undefined : RETRY_MS;
    },
  }));
}

/** Returns false if the term ended first. */
async function migrateAll(ports: MigrationPorts, signal: AbortSignal): Promise<boolean> {
  for (const stack of ports.view((tx) => tx.list('stack'))) {
    if (stack.source !== undefined && !signal.aborted) {
      await migrate(ports, stack, stack.source).catch((error: unknown) => {
        if (!isSwarmError(error, 'too_large')) {
          throw error;
        }
        ports.log.warn(
          { stack: stack.name, reason: errorMessage(error) },
          'failed to remove secrets from a stored compose file',
        );
      });
    }
  }
  return !signal.aborted;
}

async function migrate(ports: MigrationPorts, stack: Stack, source: string): Promise<void> {
  const { id, name, version, variables = {} } = stack;
  const cleaned = await ports.compose.clean(source, variables);
  const isUnchanged =
    cleaned.source === source &&
    Object.entries(variables).every(([key, text]) => cleaned.variables[key] === text);
  if (isUnchanged) {
    return;
  }
  await ports.update(
    { actor: { name: 'system', from: ports.nodeId, via: 'system' }, requestId: 'old-stacks' },
    (tx) => {
      if (tx.get('stack', id)?.version === version) {
        tx.patch('stack', id, { source: cleaned.source, variables: { ...cleaned.variables } });
      }
    },
  );
  ports.log.info({ stack: name }, 'removed secrets from a stored compose file');
}
