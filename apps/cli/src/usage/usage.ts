import type { Command, CommanderError } from 'commander';

import { SwarmError, closest, didYouMean } from '@skep/kernel';

import { suggestFlag, suggestCommand } from './suggestions.ts';
import { allCommands, pathOf, rootOf } from './tree.ts';

/**
 * Converts the usage errors of every command to `invalid_argument` SwarmErrors with a suggestion. Help and version
 * still throw a CommanderError with exit code 0.
 */
export function convertUsageErrors(program: Command): void {
  for (const command of allCommands(program)) {
    command.showSuggestionAfterError(false);
    // runCommandLine prints the error.
    command.configureOutput({ outputError: () => undefined });
    command.exitOverride((error) => {
      throw error.exitCode === 0 ? error : usageError(command, error);
    });
  }
}

function usageError(command: Command, { code, message }: CommanderError): SwarmError {
  const path = pathOf(command);
  const name = ['swarm', path].filter((part) => part !== '').join(' ');
  if (code === 'commander.help') {
    return new SwarmError('invalid_argument', `${name} requires a command; see the list above`);
  }
  const text = message.replace(/^error: /, '').replace(/\.$/, '');
  return new SwarmError(
    'invalid_argument',
    `${text}${remedyOf(command, path, code, text)}\nSee "${name} --help".`,
  );
}

function remedyOf(command: Command, path: string, code: string, text: string): string {
  const word = /'([^']*)'/.exec(text)?.[1] ?? '';
  if (code === 'commander.unknownCommand') {
    const subcommands = command.commands.flatMap((each) => [each.name(), ...each.aliases()]);
    const suggestion = suggestCommand(path, word, subcommands);
    return suggestion === undefined
      ? typoRemedy(
          closest(word, subcommands).map((verb) =>
            ['swarm', path, verb].filter((part) => part !== '').join(' '),
          ),
        )
      : `; try: ${suggestion}`;
  }
  return code === 'commander.unknownOption' ? flagRemedy(command, path, word) : '';
}

function flagRemedy(command: Command, path: string, argument: string): string {
  const flag = argument.split('=')[0] ?? argument;
  const suggestion = suggestFlag(path, flag);
  if (suggestion !== undefined) {
    return `; use ${suggestion}`;
  }
  const flags = flagsOf(command);
  const family = flags.filter((each) => each === `${flag}-add` || each === `${flag}-rm`);
  if (family.length > 0) {
    return `; use ${family.join(' or ')}`;
  }
  const isGlobal = command.parent !== null && flagsOf(rootOf(command)).includes(flag);
  return isGlobal
    ? `; global options go before the command: swarm ${flag} ... ${path}`
    : typoRemedy(flag.startsWith('--') ? closest(flag, flags) : []);
}

function typoRemedy(suggestions: readonly string[]): string {
  const question = didYouMean(suggestions);
  return question === undefined ? '' : `; ${question}`;
}

function flagsOf(command: Command): string[] {
  return command.options.flatMap(({ long, short }) => [long ?? [], short ?? []].flat());
}
