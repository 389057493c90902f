import { confirm, isCancel } from '@clack/prompts';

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
