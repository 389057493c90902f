import { Option, type Command } from 'commander';

import { allCommands } from './tree.ts';

/** Commander calls the private method `is` to match an argument to an option. */
type MatchableOption = Option & { is: (word: string) => boolean };

const isBooleanFlag = ({ required, optional, long }: Option): boolean =>
  !required && !optional && long !== undefined && long !== '--version';

/**
 * Lets boolean flags take a value as in Docker: `--detach=true`, `--detach=false`. False also turns a service setting
 * off, as in `service update --read-only=false`.
 */
export function allowBooleanValues(program: Command): void {
  for (const command of allCommands(program)) {
    const booleanFlags = command.options.filter(isBooleanFlag);
    const names = new Set(booleanFlags.map(({ long }) => long));
    for (const option of booleanFlags) {
      addSpellings(option, [`${option.long ?? ''}=true`, `${option.long ?? ''}=1`]);
      const name = option.long?.replace(/^--/, '') ?? '';
      if (!option.negate && !names.has(`--no-${name}`)) {
        const off = new Option(`--no-${name}`).hideHelp();
        addSpellings(off, [`--${name}=false`, `--${name}=0`]);
        command.addOption(off);
      }
    }
  }
}

function addSpellings(option: Option, spellings: readonly string[]): void {
  const matchable = option as MatchableOption;
  const matchesOriginal = matchable.is.bind(matchable);
  matchable.is = (word) => matchesOriginal(word) || spellings.includes(word);
}
