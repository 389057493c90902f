import { buffer } from 'node:stream/consumers';

import { confirm, isCancel, password as promptPassword } from '@clack/prompts';

import { SwarmError } from '@skep/kernel';

/** Whether a user can see a prompt and respond to it. */
export function isInteractive(): boolean {
  return process.stdin.isTTY && process.stderr.isTTY;
}

/** Prompts on a terminal, and continues without one. @throws SwarmError `cancelled` when the user declines. */
export async function confirmOnTerminal(message: string): Promise<void> {
  if (!isInteractive()) {
    return;
  }
  const response = await confirm({ message, initialValue: false, output: process.stderr });
  if (isCancel(response) || !response) {
    throw new SwarmError('cancelled', 'cancelled at the prompt');
  }
}

/** Like {@link confirmOnTerminal}, but a script must pass `--yes`. */
export async function requireConfirmation(
  question: string,
  { yes }: { readonly yes?: boolean | undefined },
): Promise<void> {
  if (yes === true) {
    return;
  }
  if (!isInteractive()) {
    throw new SwarmError('invalid_argument', `${question} Without a terminal, confirm with --yes.`);
  }
  await confirmOnTerminal(question);
}

/** Prompts for a secret without echo. Without a terminal, reads the first line of stdin. */
export async function promptSecret(message: string): Promise<string> {
  if (!process.stdin.isTTY) {
    return (await buffer(process.stdin)).toString().split('\n')[0]?.trim() ?? '';
  }
  const response = await promptPassword({ message, output: process.stderr });
  if (isCancel(response)) {
    throw new SwarmError('cancelled', 'cancelled at the prompt');
  }
  return response;
}
