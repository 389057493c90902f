import { parseMessage } from '@skep/contract';

/** Parses a text frame of a manager. An exception in a socket listener would crash the CLI, so errors go to `reject`. */
export function readFrame<T>(
  schema: Parameters<typeof parseMessage<T>>[0],
  data: Buffer,
  reject: (error: unknown) => void,
): T | undefined {
  try {
    return parseMessage(schema, data, 'frame from the manager');
  } catch (error) {
    reject(error);
    return undefined;
  }
}
