import { Command } from '../commands/command.ts';
import { createProgram } from '../program.ts';
import { allCommands, pathOf } from '../usage/tree.ts';

/** The examples in the command tree, by command path. */
export const EXAMPLES: Readonly<Record<string, readonly string[]>> = Object.fromEntries(
  allCommands(createProgram())
    .filter((command) => command instanceof Command)
    .filter(({ exampleLines }) => exampleLines.length > 0)
    .map((command) => [pathOf(command), command.exampleLines]),
);
