import type { Command, Option } from 'commander';

/** Returns every command in a tree, starting with the root. */
export function allCommands(root: Command): Command[] {
  return [root, ...root.commands.flatMap(allCommands)];
}

/** Returns a command's path without the program name: `service create`. */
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

export function rootOf(command: Command): Command {
  return command.parent === null ? command : rootOf(command.parent);
}
