import type { Command, Option } from 'commander';

import { allCommands, pathOf } from './tree.ts';

/** Released names of options and subcommands, by command path, with their current names. They are not documented. */
export const LEGACY_NAMES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'backup schedule': { '--every': '--interval', '--folder': '--directory' },
  'notification set': {
    '--about': '--kind',
    '--least': '--min-severity',
    '--sign-with-file': '--signing-key-file',
    '--trust': '--ca-file',
  },
  service: { versions: 'history' },
  'stack deploy': { '--every': '--poll-interval' },
  'stack git': { '--every': '--poll-interval', '--now': '--sync' },
  'stack rollback': { '--plan': '--dry-run' },
  update: { '--deployer-rights': '--deployer-permissions' },
  'user update': { '--end-sessions': '--revoke-sessions' },
};

/** The private methods with which commander resolves a word. It calls them only for words that are not values. */
interface Lookups {
  _findOption: (word: string) => Option | undefined;
  _findCommand: (word: string | undefined) => Command | undefined;
}

/** Translates a word after the command at `path`, including the forms `--no-name` and `--name=value`. */
export function currentName(path: string, word: string): string {
  const names = new Map(Object.entries(LEGACY_NAMES[path] ?? {}));
  const [, negation = '', name = '', value = ''] = /^--(no-)?([^=]+)(=.*)?$/s.exec(word) ?? [];
  const option = names.get(`--${name}`);
  return option === undefined ? (names.get(word) ?? word) : `--${negation}${option.slice(2)}${value}`;
}

/** Makes the parser accept the legacy names. They are not part of the command tree, so help and completion omit them. */
export function acceptLegacyNames(program: Command): void {
  for (const command of allCommands(program).filter((each) => pathOf(each) in LEGACY_NAMES)) {
    const path = pathOf(command);
    const lookups = command as unknown as Lookups;
    const findOption = lookups._findOption.bind(command);
    const findCommand = lookups._findCommand.bind(command);
    lookups._findOption = (word) => findOption(currentName(path, word));
    lookups._findCommand = (word = '') => findCommand(currentName(path, word));
  }
}
