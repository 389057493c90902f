import { expect, test } from 'vitest';

import { createProgram } from './program.ts';
import { allCommands, pathOf } from './usage/tree.ts';

const names = async (argv: readonly string[]): Promise<string[]> =>
  (await createProgram(argv)).commands.map((each) => each.name());

test('the tree for a command line has the same command as the complete tree', async () => {
  const commands = allCommands(await createProgram()).filter(
    (command) => pathOf(command).split(' ').length <= 2,
  );
  for (const command of commands) {
    const path = pathOf(command);
    const found = allCommands(await createProgram(path.split(' '))).find((each) => pathOf(each) === path);
    expect(found?.helpInformation(), path).toBe(command.helpInformation());
  }
});

test('only completion needs the other top-level commands', async () => {
  const all = await names([]);
  const trees = await Promise.all(all.map((name) => names([name])));
  expect(all.filter((_name, index) => trees[index]?.length === all.length)).toEqual(['completion']);
});

test.each([
  ['--context node service ls', ['service']],
  ['--project=node -H node stack', ['stack']],
  ['--version', []],
])('"%s" adds %j', async (line, expected) => {
  expect(await names(line.split(' '))).toEqual(expected);
});

test.each(['--help service', 'help service', 'servce ls', '-Hunix:///a service'])(
  '"%s" adds all commands',
  async (line) => {
    expect(await names(line.split(' '))).toEqual(await names([]));
  },
);
