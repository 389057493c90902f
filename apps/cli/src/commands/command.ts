import { Command as BaseCommand } from 'commander';

import { connect, resolveTarget, type Connection, type GlobalOptions } from '../connection/connection.ts';

/** A commander command with usage examples. Its subcommands are of this class too. */
export class Command extends BaseCommand {
  /** Shown in `--help` and in the CLI reference. */
  exampleLines: readonly string[] = [];

  override createCommand(name?: string): Command {
    return new Command(name);
  }

  /** Sets the example command lines. Every command that is not a group needs at least one. */
  examples(...lines: readonly string[]): this {
    this.exampleLines = lines;
    return this.addHelpText('after', `\nExamples:\n${lines.map((line) => `  ${line}`).join('\n')}`);
  }
}

/** Creates the connection that the global flags select. */
function connectionOf(command: BaseCommand): Connection {
  let root = command;
  while (root.parent !== null) {
    root = root.parent;
  }
  return connect(resolveTarget(root.opts<GlobalOptions>()));
}

/** The argument of a command handler. */
export interface CommandContext<O> {
  readonly connection: Connection;
  readonly options: O;
  readonly args: readonly string[];
}

/** Adapts a handler to commander, which passes the arguments, the options and the command. */
export function action<O>(
  handler: (call: CommandContext<O>) => Promise<void>,
): (...params: unknown[]) => Promise<void> {
  return async (...params) => {
    const command = params.at(-1) as Command;
    await handler({
      connection: connectionOf(command),
      options: command.opts<O & Record<string, unknown>>(),
      args: params
        .slice(0, -2)
        .flat()
        .filter((argument): argument is string => typeof argument === 'string'),
    });
  };
}

/** Option parser for a repeatable flag. */
export function collect(value: string, previous: readonly string[] | undefined): string[] {
  return [...(previous ?? []), value];
}

/** Adds `--quiet` and `--format` to a list command. */
export function addListOptions(command: Command, id = 'IDs'): Command {
  return command
    .option('-q, --quiet', `print only ${id}`)
    .option('--format <format>', "output format: table, json, or a Go template such as '{{.Name}}'", 'table');
}

export function addFormatOption(command: Command): Command {
  return command.option(
    '-f, --format <format>',
    "output format: json, or a Go template such as '{{.ID}}'",
    'json',
  );
}
