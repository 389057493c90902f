import { print } from '../terminal/output.ts';
import { visibleCommands, visibleOptions } from '../usage/tree.ts';
import type { Command } from './command.ts';

export function registerCompletion(program: Command): void {
  program
    .command('completion')
    .description('print the bash completion script')
    .examples('source <(swarm completion)')
    .action(() => {
      print(renderCompletion(program));
    });
}

/** Generates the bash completion script from the command tree. */
export function renderCompletion(program: Command): string {
  const groups = visibleCommands(program).map((command) => command.name());
  const cases = program.commands
    .filter(({ commands }) => commands.length > 0)
    .map(
      (group) =>
        `    ${group.name()}) words="${visibleCommands(group)
          .map((subcommand) => subcommand.name())
          .join(' ')}" ;;`,
    );
  const flags = program.commands.flatMap((group) =>
    [group, ...visibleCommands(group)].map((command) => {
      const path = command === group ? group.name() : `${group.name()} ${command.name()}`;
      const names = visibleOptions(command)
        .map((option) => option.long ?? '')
        .filter((name) => name !== '');
      // In a command without subcommands, the second word is an argument or a flag.
      const rest = command === group && group.commands.length === 0 ? '" "*' : '';
      return `    "${path}"${rest}) flags="${names.join(' ')}" ;;`;
    }),
  );
  return [
    '_swarm() {',
    '  local current="${COMP_WORDS[COMP_CWORD]}" noun="${COMP_WORDS[1]}" verb="${COMP_WORDS[2]}" words="" flags=""',
    `  if [ "$COMP_CWORD" -eq 1 ]; then COMPREPLY=($(compgen -W "${groups.join(' ')}" -- "$current")); return; fi`,
    '  case "$noun" in',
    ...cases,
    '  esac',
    '  case "$noun $verb" in',
    ...flags,
    '  esac',
    '  if [ "$COMP_CWORD" -eq 2 ] && [ -n "$words" ]; then COMPREPLY=($(compgen -W "$words" -- "$current")); return; fi',
    '  COMPREPLY=($(compgen -W "$flags" -- "$current"))',
    '}',
    'complete -F _swarm swarm',
  ].join('\n');
}
