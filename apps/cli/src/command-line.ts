import { styleText } from 'node:util';

import { CommanderError } from 'commander';

import { ERROR_MAPPINGS, errorMessage, isSwarmError } from '@skep/kernel';

import { Command } from './commands/command.ts';
import { createProgram } from './program.ts';
import { note } from './terminal/output.ts';
import { sanitize, sanitizeLine } from './terminal/sanitize.ts';

/** Runs a command line and returns its exit code. This is the only place that prints a command's error. */
export async function runCommandLine(argv: readonly string[]): Promise<number> {
  let exitCodeOf: Command['exitCodeOf'];
  try {
    const program = createProgram(argv).hook('preSubcommand', (_program, command) => {
      exitCodeOf = command instanceof Command ? command.exitCodeOf : undefined;
    });
    await program.parseAsync([...argv], { from: 'user' });
    return Number(process.exitCode ?? 0);
  } catch (error) {
    if (error instanceof CommanderError && error.exitCode === 0) {
      return 0; // Help or version has been printed.
    }
    if (isSwarmError(error)) {
      // Skip field errors that the message already contains.
      for (const { path, message } of error.fields.filter(
        (field) => !error.message.includes(field.message),
      )) {
        note(`  ${path}: ${sanitizeLine(message)}`);
      }
    }
    const label = styleText('red', 'error:', { stream: process.stderr });
    process.stderr.write(`${label} ${sanitize(errorMessage(error))}\n`);
    return exitCodeOf?.(error) ?? (isSwarmError(error) ? ERROR_MAPPINGS[error.code].exitCode : 1);
  }
}
