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
    // Skips the global options with their values. Bash splits `--project=staging` into three words.
    '  local at=1',
    '  while [[ "${COMP_WORDS[at]}" == -* && $at -lt $COMP_CWORD ]]; do [ "${COMP_WORDS[at+1]}" = = ] && at=$((at+1)); at=$((at+2)); done',
    '  local current="${COMP_WORDS[COMP_CWORD]}" noun="${COMP_WORDS[at]}" verb="${COMP_WORDS[at+1]}" words="" flags=""',
    '  if [ "$COMP_CWORD" -lt "$at" ]; then COMPREPLY=(); return; fi',
    `  if [ "$COMP_CWORD" -eq "$at" ]; then COMPREPLY=($(compgen -W "${groups.join(' ')}" -- "$current")); return; fi`,
    '  case "$noun" in',
    ...cases,
    '  esac',
    '  case "$noun $verb" in',
    ...flags,
    '  esac',
    '  if [ "$COMP_CWORD" -eq $((at+1)) ] && [ -n "$words" ]; then COMPREPLY=($(compgen -W "$words" -- "$current")); return; fi',
    '  COMPREPLY=($(compgen -W "$flags" -- "$current"))',
    '}',
    'complete -F _swarm swarm',
  ].join('\n');
}
