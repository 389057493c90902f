import { buffer } from 'node:stream/consumers';

import { confirm, isCancel, password as promptPassword, text } from '@clack/prompts';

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

/** Prompts on a terminal for a line that is not empty. @throws SwarmError `cancelled`. */
export async function promptText(message: string): Promise<string> {
  const response = await text({
    message,
    output: process.stderr,
    validate: (value = '') => (value.trim() === '' ? 'A value is required.' : undefined),
  });
  if (isCancel(response)) {
    throw new SwarmError('cancelled', 'cancelled at the prompt');
  }
  return response.trim();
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
