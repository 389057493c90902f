import { expect, test } from 'vitest';

import { createProgram } from '../program.ts';
import { allCommands } from './tree.ts';

test.each([
  ['exec web -- ls -l', 'web ls -l'],
  ['run web -- ls -l', 'web ls -l'],
  ['service create --name web alpine -- ls -l', 'alpine ls -l'],
  ['machine ssh work -- ls -l', 'work ls -l'],
  ['machine ssh -- ls -- -l', 'ls -- -l'],
  ['exec web rm -- -l', 'web rm -- -l'],
  ['run web -- -- ls', 'web -- ls'],
])('"%s" has the arguments "%s"', async (line, expected) => {
  const program = createProgram();
  let received = '';
  for (const command of allCommands(program).filter(({ commands }) => commands.length === 0)) {
    command.action(() => {
      received = command.processedArgs.flat().join(' ');
    });
  }
  await program.parseAsync(line.split(' '), { from: 'user' });
  expect(received).toBe(expected);
});
