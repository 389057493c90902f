import type { BuildEvent, BuildView } from '@skep/contract';
import { ERROR_CODES, SwarmError, errorMessage, isSwarmError } from '@skep/kernel';

import { sanitizeKeepingColors } from '../../terminal/sanitize.ts';

export interface BuildListeners {
  readonly onStarted?: (build: BuildView) => void;
  readonly onOutput: (text: string) => void;
}

/**
 * Reads the events of a build or its log, and returns the last known state of the build.
 * @throws SwarmError `unavailable` if the connection breaks.
 */
export async function readBuildEvents(
  events: AsyncIterable<unknown>,
  { onStarted, onOutput }: BuildListeners,
): Promise<BuildView> {
  let build: BuildView | undefined;
  try {
    for await (const event of events as AsyncIterable<BuildEvent>) {
      if (event.type === 'output') {
        onOutput(event.text);
      } else if (event.type === 'started') {
        build = event.build;
        onStarted?.(build);
      } else if ('build' in event) {
        return event.build;
      }
    }
  } catch (cause: unknown) {
    throw isSwarmError(cause)
      ? cause
      : new SwarmError('unavailable', `lost the connection to the manager: ${errorMessage(cause)}`, {
          cause,
        });
  }
  if (build === undefined) {
    throw new SwarmError('unavailable', 'the manager closed the connection before the build started');
  }
  return build;
}

/** @throws SwarmError with the error of a build that has not completed. */
export function assertComplete({ id, state, error }: BuildView): void {
  if (state !== 'complete') {
    const code = ERROR_CODES.find((known) => known === error?.code) ?? 'unavailable';
    throw new SwarmError(code, error?.message ?? `lost the connection to the manager during build ${id}`);
  }
}

/** Returns a function that writes build output, without control sequences that could harm a terminal. */
export function outputWriter(out: NodeJS.WriteStream): (text: string) => void {
  return (text) => void out.write(out.isTTY ? sanitizeKeepingColors(text) : text);
}
