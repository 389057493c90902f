import { stripVTControlCharacters } from 'node:util';

import { SwarmError } from '@skep/kernel';

import type { StreamChannel } from '../../../cluster/broker/stream-api.ts';

const TAIL_BYTES = 600;
/** The command is not executable, was not found, or was killed, as when it runs out of memory. */
const NO_VERDICT_CODES: ReadonlySet<number> = new Set([126, 127, 137]);

/**
 * Waits for the one-off task of a check. Returns why the check failed, or undefined if it passed.
 * @throws SwarmError if the command gave no verdict on the data.
 */
export async function runCheck(channel: StreamChannel, signal: AbortSignal): Promise<string | undefined> {
  const result: { tail: Buffer; exitCode?: number; notice?: string } = { tail: Buffer.alloc(0) };
  const close = (): void => channel.close();
  signal.addEventListener('abort', close);
  const error = await new Promise<SwarmError | undefined>((resolve) => {
    channel.onItem((item) => {
      if (item.type === 'output') {
        result.tail = Buffer.concat([result.tail, item.data]).subarray(-TAIL_BYTES);
      } else if (item.type === 'exit') {
        result.exitCode = item.exitCode;
      } else if (item.type === 'notice') {
        result.notice = item.message;
      }
    });
    channel.onClose(resolve);
    channel.send({ type: 'stdinEnd' });
  });
  signal.removeEventListener('abort', close);
  signal.throwIfAborted();
  const { exitCode, tail, notice = 'the task ended without an exit code' } = result;
  const output = stripVTControlCharacters(tail.toString())
    .replaceAll(/[\s\p{Cc}]+/gu, ' ')
    .trim();
  const outcome = exitCode === undefined ? (error?.message ?? notice) : `exit code ${String(exitCode)}`;
  const message = output === '' ? outcome : `${outcome}: ${output}`;
  if (exitCode === undefined || NO_VERDICT_CODES.has(exitCode)) {
    throw new SwarmError(error?.code ?? 'failed_precondition', message);
  }
  return exitCode === 0 ? undefined : message;
}
