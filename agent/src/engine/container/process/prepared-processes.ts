import type { EngineContext } from '../../context/engine-context.ts';
import { processStartTicks } from '../../runtime/oci-runtime.ts';
import type { ContainerEntry, ContainerRecord } from '../../state/container-record.ts';
import { armGuard } from './start-guards.ts';
import { createProcess, type CreatedProcess } from './start.ts';
import { teardown } from './teardown.ts';

/**
 * Processes that were created ahead of their start, each with the container record that it was created from. They are
 * not persisted: after a crash, recovery rolls them back like any interrupted start.
 */
const prepared = new WeakMap<
  ContainerEntry,
  { readonly created: CreatedProcess; readonly record: ContainerRecord }
>();

/** Creates the process of a container that was never started. {@link takeProcess} returns it later. */
export async function prepareProcess(context: EngineContext, entry: ContainerEntry): Promise<void> {
  const { status, error } = entry.record.state;
  if (status === 'created' && error === '' && !prepared.has(entry)) {
    const created = await createProcess(context, entry);
    prepared.set(entry, { created, record: entry.record });
  }
}

/** Returns the process that is about to start, with its guard armed. */
export async function takeProcess(context: EngineContext, entry: ContainerEntry): Promise<CreatedProcess> {
  const created = await preparedOrNew(context, entry);
  await armGuard(context, entry);
  return created;
}

/** Returns the prepared process. Creates a new one if there is none, it was killed, or the container has changed. */
async function preparedOrNew(context: EngineContext, entry: ContainerEntry): Promise<CreatedProcess> {
  const found = prepared.get(entry);
  prepared.delete(entry);
  if (found !== undefined) {
    const { created, record } = found;
    if (record === entry.record && processStartTicks(created.pid) === created.pidStartTicks) {
      return created;
    }
    await teardown(context, entry);
  }
  return createProcess(context, entry);
}

/** Tears down a prepared process that was not started. */
export async function discardPreparedProcess(context: EngineContext, entry: ContainerEntry): Promise<void> {
  if (prepared.delete(entry)) {
    await teardown(context, entry);
  }
}
