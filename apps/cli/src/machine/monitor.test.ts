import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';

import { expect, test } from 'vitest';

import { Monitor } from './monitor.ts';

test('the monitor matches responses to commands and ignores events', async () => {
  const [input, output] = [new PassThrough(), new PassThrough()];
  output.write('{"QMP": {"version": {}}}\n');
  createInterface({ input }).on('line', (line) => {
    const {
      execute,
      id,
      arguments: args,
    } = JSON.parse(line) as {
      execute: string;
      id: number;
      arguments?: Record<string, string>;
    };
    output.write('{"event": "RTC_CHANGE"}\n');
    const response =
      execute === 'bad'
        ? { error: { class: 'CommandNotFound', desc: 'no such command' } }
        : { return: args?.['command-line'] === undefined ? {} : `${args['command-line']}: done\r\n` };
    output.write(`${JSON.stringify({ ...response, id })}\n`);
  });
  const monitor = new Monitor(input, output);
  expect(await monitor.command('hostfwd_add x')).toBe('hostfwd_add x: done');
  await expect(monitor.execute('bad')).rejects.toThrow('qemu: no such command');
  input.removeAllListeners();
  const last = monitor.execute('quit');
  output.end();
  await expect(last).rejects.toThrow('QEMU exited');
});
