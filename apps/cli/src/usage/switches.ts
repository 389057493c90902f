import { Option, type Command } from 'commander';

import { allCommands } from './tree.ts';

/** Commander calls the private method `is` to match an argument to an option. */
type Asked = Option & { is: (word: string) => boolean };

const isSwitch = ({ required, optional, long }: Option): boolean =>
  !required && !optional && long !== undefined && long !== '--version';

/**
 * Lets boolean flags take a value as in Docker: `--detach=true`, `--detach=false`. False also turns a service setting
 * off, as in `service update --read-only=false`.
 */
export function allowSwitchValues(program: Command): void {
  for (const command of allCommands(program)) {
    const switches = command.options.filter(isSwitch);
    const names = new Set(switches.map(({ long }) => long));
    for (const option of switches) {
      answerTo(option, [`${option.long ?? ''}=true`, `${option.long ?? ''}=1`]);
      const name = option.long?.replace(/^--/, '') ?? '';
      if (!option.negate && !names.has(`--no-${name}`)) {
        const off = new Option(`--no-${name}`).hideHelp();
        answerTo(off, [`--${name}=false`, `--${name}=0`]);
        command.addOption(off);
      }
    }
  }
}

function answerTo(option: Option, words: readonly string[]): void {
  const asked = option as Asked;
  const isAsBefore = asked.is.bind(asked);
  asked.is = (word) => isAsBefore(word) || words.includes(word);
}
