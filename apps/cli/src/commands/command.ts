import { Command as BaseCommand, Option, type ParseOptionsResult } from 'commander';

import type { Connection } from '../connection/connection.ts';
import { print, printObjects, type ListOptions } from '../terminal/output.ts';
import { contextOf, type CommandContext } from './project/scope.ts';

/** Functions that add subcommands, by the names of those subcommands and in the order of the help. */
type Subcommands = Readonly<Record<string, () => void>>;

/** A commander command with usage examples, and the flags and actions that commands share. Its subcommands are of this class too. */
export class Command extends BaseCommand {
  /** Shown in `--help` and in the CLI reference. */
  exampleLines: readonly string[] = [];
  /** Replaces the usual exit codes of errors. */
  exitCodeOf: ((error: unknown) => number) | undefined;
  /** The words of the command line after this command, if only that command line will be parsed. */
  nextWords: readonly string[] = [];

  override createCommand(name?: string): Command {
    const command = new Command(name);
    command.nextWords = name === this.nextWords[0] ? this.nextWords.slice(1) : [];
    return command;
  }

  /**
   * Adds the subcommands that {@link nextWords} needs, so that the bundle does not load the others. Help and the
   * suggestions for an unknown name need all.
   */
  addSubcommands(subcommands: Subcommands): void {
    const all = Object.entries(subcommands);
    const named = all.filter(([names]) => names.match(/\S+/g)?.some((name) => name === this.nextWords[0]));
    for (const [, register] of named.length === 0 ? all : named) {
      register();
    }
  }

  /** Drops the separator in `exec web -- ls`, which commander would pass on as the name of the program. */
  override parseOptions(argv: string[]): ParseOptionsResult {
    const parsed = super.parseOptions(argv);
    const at = this.registeredArguments.findIndex(
      (argument) => argument.variadic && argument.name() === 'command',
    );
    const isSeparated = parsed.operands[at] === '--' && argv.at(-parsed.operands.length - 1) !== '--';
    return isSeparated ? { ...parsed, operands: parsed.operands.toSpliced(at, 1) } : parsed;
  }

  /** Sets the example command lines. Every command that is not a group needs at least one. */
  examples(...lines: readonly string[]): this {
    this.exampleLines = lines;
    return this.addHelpText('after', `\nExamples:\n${lines.map((line) => `  ${line}`).join('\n')}`);
  }

  /** Sets the exit code of all errors of a top-level command, including usage errors. */
  failsWith(exitCodeOf: (error: unknown) => number): this {
    this.exitCodeOf = exitCodeOf;
    return this;
  }

  /** Adds the flags of {@link ListOptions}. `id` names what `--quiet` prints. */
  listOptions(id = 'IDs'): this {
    this.option('-q, --quiet', `print only ${id}`);
    return this.option(
      '--format <format>',
      "output format: table, json, or a Go template such as '{{.Name}}'",
      'table',
    );
  }

  /** Adds the `--format` flag of an inspect command. */
  formatOption(): this {
    return this.option(
      '-f, --format <format>',
      "output format: json, or a Go template such as '{{.ID}}'",
      'json',
    );
  }

  /** Adds `--filter`. Pass the same keys to `toQuery`. */
  filterOption(keys: readonly string[]): this {
    return this.option(
      '--filter <filter>',
      `filter by ${keys.join(', ')}, as key=value (repeatable)`,
      collect,
    );
  }

  /** Adds the flags of `WaitFlags`. `until` completes the help text "do not wait". */
  waitOptions(until: string): this {
    // Waiting is the default, but scripts can state it.
    const wait = new Option('--wait').conflicts('detach').hideHelp();
    return this.option('-d, --detach', `do not wait ${until}`)
      .addOption(wait)
      .option('--timeout <duration>', 'maximum time to wait (default: no limit while there is progress)')
      .option('-q, --quiet', 'suppress progress output');
  }

  /** Sets the action of a command that uses the connection that the global flags select. */
  handle<O>(handler: (call: CommandContext<O>) => Promise<void>): this {
    return this.action(async () => handler((await contextOf(this)) as CommandContext<O>));
  }

  /** Sets an action that removes the named objects in order and prints each name. It stops at the first error. */
  handleRemove(
    remove: (connection: Connection, name: string, options: { readonly force?: boolean }) => Promise<unknown>,
  ): this {
    return this.handle<{ force?: boolean }>(async ({ connection, options, args }) => {
      for (const name of args) {
        await remove(connection, name, options);
        print(name);
      }
    });
  }

  /** Adds `--format`, and sets an action that prints the named objects. */
  handleInspect(get: (connection: Connection, name: string) => Promise<unknown>): this {
    return this.formatOption().handle<ListOptions>(async ({ connection, options, args }) => {
      printObjects(await Promise.all(args.map((name) => get(connection, name))), options);
    });
  }
}

/** Option parser for a repeatable flag. */
export function collect(value: string, previous: readonly string[] | false | undefined): string[] {
  // A `--no-` flag leaves false.
  return previous === false ? [value] : [...(previous ?? []), value];
}
