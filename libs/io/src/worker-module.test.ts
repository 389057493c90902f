import { execFileSync } from 'node:child_process';

import { expect, test } from 'vitest';

/** V8 has no getter for a flag, but its cache tag is a hash of all flags. */
const SCRIPT = `
  import { cachedDataVersionTag, setFlagsFromString } from 'node:v8';
  import { prepareWorkerModule } from '${new URL('worker-module.ts', import.meta.url).href}';
  const url = prepareWorkerModule('./thread/worker', process.argv[1]);
  const tag = cachedDataVersionTag();
  setFlagsFromString('--no-wasm-code-gc');
  console.log(JSON.stringify({ url, collectsWasm: tag !== cachedDataVersionTag() }));`;

test.each([
  ['ts', false],
  ['mjs', true],
])(
  'a worker of a .%s module has the same extension; WebAssembly code is collected: %s',
  (extension, collectsWasm) => {
    const args = ['--input-type=module', '--eval', SCRIPT, `file:///skep/main.${extension}`];
    expect(JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }))).toEqual({
      url: `file:///skep/thread/worker.${extension}`,
      collectsWasm,
    });
  },
);
