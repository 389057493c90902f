import { processStartTicks } from '../runtime/oci-runtime.ts';
import type { ContainerEntry, ContainerRecord } from '../state/container-record.ts';
import type { EngineContext } from '../state/engine-context.ts';
import { createProcess, type CreatedProcess } from './container-starter.ts';
import { teardown } from './container-teardown.ts';

/**
 * Processes that were made before they may start, with what their containers were then. Nothing is written down of them:
 * what is left when this process ends is undone at the next open, like every start that was cut off.
 */
const waiting = new WeakMap<
  ContainerEntry,
  { readonly made: CreatedProcess; readonly of: ContainerRecord }
>();

/** Makes the process of a container that was never started; it waits for {@link takeProcess}. */
export async function makeAhead(context: EngineContext, entry: ContainerEntry): Promise<void> {
  const { status, error } = entry.record.state;
  if (status === 'created' && error === '' && !waiting.has(entry)) {
    const made = await createProcess(context, entry);
    waiting.set(entry, { made, of: entry.record });
  }
}

/** The process that a start lets go: the one that waits, unless it was killed or the container has changed since. */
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

/** Unmakes a process that still waits for its start. */
export async function unmake(context: EngineContext, entry: ContainerEntry): Promise<void> {
  if (waiting.delete(entry)) {
    await teardown(context, entry);
  }
}
