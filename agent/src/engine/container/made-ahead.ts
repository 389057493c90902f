import { processStartTicks } from '../runtime/oci-runtime.ts';
import type { ContainerEntry, ContainerRecord } from '../state/container-record.ts';
import type { EngineContext } from '../state/engine-context.ts';
import { createProcess, type CreatedProcess } from './container-starter.ts';
import { teardown } from './container-teardown.ts';

/**
 * Processes that were created ahead of their start, each with the container record that it was created from. They are
 * not persisted: after a crash, recovery rolls them back like any interrupted start.
 */
const waiting = new WeakMap<
  ContainerEntry,
  { readonly made: CreatedProcess; readonly of: ContainerRecord }
>();

/** Creates the process of a container that was never started. {@link takeProcess} returns it later. */
export async function makeAhead(context: EngineContext, entry: ContainerEntry): Promise<void> {
  const { status, error } = entry.record.state;
  if (status === 'created' && error === '' && !waiting.has(entry)) {
    const made = await createProcess(context, entry);
    waiting.set(entry, { made, of: entry.record });
  }
}

/** Returns the prepared process. Creates a new one if there is none, it was killed, or the container has changed. */
export async function takeProcess(context: EngineContext, entry: ContainerEntry): Promise<CreatedProcess> {
  const found = waiting.get(entry);
  waiting.delete(entry);
  if (found !== undefined) {
    const { made, of } = found;
    if (of === entry.record && processStartTicks(made.pid) === made.pidStartTicks) {
      return made;
    }
    await teardown(context, entry);
  }
  return createProcess(context, entry);
}

/** Tears down a prepared process that was not started. */
export async function unmake(context: EngineContext, entry: ContainerEntry): Promise<void> {
  if (waiting.delete(entry)) {
    await teardown(context, entry);
  }
}
