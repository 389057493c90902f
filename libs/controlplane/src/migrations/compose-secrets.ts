import { errorMessage, isSwarmError } from '@skep/kernel';
import type { Stack } from '@skep/model';

import { ControllerLoop, type ControllerPorts } from '../consensus/leadership/controller.ts';
import type { LeaderDuty } from '../consensus/leadership/leadership.ts';
import type { ChangesState } from '../consensus/state/state-access.ts';
import type { ComposeReader } from '../features/stacks/compose-reader.ts';

export interface MigrationPorts extends ChangesState, ControllerPorts {
  readonly nodeId: string;
  readonly compose: Pick<ComposeReader, 'clean'>;
}

const RETRY_MS = 60_000;

/**
 * Removes secrets from the Compose files that 0.1.0 stored. It needs the YAML parser, so it runs on the leader after the
 * state migration. It is idempotent, and completes once per process.
 */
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
    // A stack with snapshots was last deployed by 0.2.0 or later.
    if (stack.source !== undefined && stack.copies === undefined && !signal.aborted) {
      await migrate(ports, stack, stack.source);
    }
  }
  return !signal.aborted;
}

async function migrate(ports: MigrationPorts, stack: Stack, source: string): Promise<void> {
  const { id, name, version, variables = {} } = stack;
  const cleaned = await ports.compose.clean(source, variables).catch((error: unknown) => {
    if (!isSwarmError(error, 'too_large')) {
      throw error;
    }
    // Without a stored file, readers get one that is generated from the stack.
    return source.includes('secrets') ? undefined : { source, variables };
  });
  const isUnchanged =
    cleaned?.source === source &&
    Object.entries(variables).every(([key, text]) => cleaned.variables[key] === text);
  if (isUnchanged) {
    return;
  }
  await ports.update(
    { actor: { name: 'system', from: ports.nodeId, via: 'system' }, requestId: 'old-stacks' },
    (tx) => {
      if (tx.get('stack', id)?.version === version) {
        tx.patch('stack', id, { source: cleaned?.source, variables: cleaned && { ...cleaned.variables } });
      }
    },
  );
  ports.log.info({ stack: name }, 'removed secrets from a stored compose file');
}
