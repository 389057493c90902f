import type { Command, Option } from 'commander';

/** Every command of a tree, the root first. */
export function allCommands(root: Command): Command[] {
  return [root, ...root.commands.flatMap(allCommands)];
}

/** The path of a command below the program: `service create`. */
export function pathOf(command: Command): string {
  const names: string[] = [];
  for (let each = command; each.parent !== null; each = each.parent) {
    names.unshift(each.name());
  }
  return names.join(' ');
}

/** The subcommands that help lists, without the built-in `help`. */
export function visibleCommands(parent: Command): Command[] {
  return parent
    .createHelp()
    .visibleCommands(parent)
    .filter((command) => parent.commands.includes(command));
}

/** The options that help lists, without the built-in `--help`. */
export function visibleOptions(command: Command): Option[] {
  return command.options.filter(({ hidden }) => !hidden);
}
