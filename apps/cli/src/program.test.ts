import { expect, test } from 'vitest';

import { createProgram } from './program.ts';
import { allCommands, pathOf } from './usage/tree.ts';

const names = (argv: readonly string[]): string[] => createProgram(argv).commands.map((each) => each.name());

test('the tree for a command line has the same command as the complete tree', () => {
  const commands = allCommands(createProgram()).filter((command) => pathOf(command).split(' ').length <= 2);
  for (const command of commands) {
    const path = pathOf(command);
    const found = allCommands(createProgram(path.split(' '))).find((each) => pathOf(each) === path);
    expect(found?.helpInformation(), path).toBe(command.helpInformation());
  }
});

test('only completion needs the other top-level commands', () => {
  const all = names([]);
  expect(all.filter((name) => names([name]).length === all.length)).toEqual(['completion']);
});

test.each([
  ['--context node service ls', ['service']],
  ['--project=node -H node stack', ['stack']],
  ['--version', []],
])('"%s" adds %j', (line, expected) => {
  expect(names(line.split(' '))).toEqual(expected);
});

test.each(['--help service', 'help service', 'servce ls', '-Hunix:///a service'])(
  '"%s" adds all commands',
  (line) => {
    expect(names(line.split(' '))).toEqual(names([]));
  },
);
