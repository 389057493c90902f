import { SwarmError } from '@skep/kernel';

import { runChild, type ChildOptions } from './child.ts';

/** Runs a command and returns its output. @throws SwarmError `unavailable` with `failure` and the command's message. */
export async function runChecked(
  options: ChildOptions,
  failure = `${options.command} failed`,
): Promise<string> {
  const { exitCode, stdout, stderr } = await runChild(options);
  if (exitCode !== 0) {
    throw new SwarmError('unavailable', `${failure}: ${stderr.trim().slice(0, 500)}`);
  }
  return stdout;
}

/** Runs a command and returns its output, or undefined if it fails. */
export async function tryRun(options: ChildOptions): Promise<string | undefined> {
  const { exitCode, stdout } = await runChild(options);
  return exitCode === 0 ? stdout : undefined;
}
