// Runs a program of the tests, its output on this terminal.
import { spawn } from 'node:child_process';

import { CHILD_ENV, ROOT } from './prepare.mjs';

/**
 * With `isHeldBack` the output comes in one piece at the end, below its `title`, so that others may print meanwhile.
 * @returns its exit code, and the last that it said on its standard error, which is shown too: `wordsKept` characters
 */
export function runChild(
  argv,
  { env = {}, cwd = ROOT, isHeldBack = false, title = '', wordsKept = 1500 } = {},
) {
  return new Promise((resolve) => {
    let words = '';
    const held = [title];
    const tell = () => held.splice(0).forEach((piece) => process.stdout.write(piece));
    if (!isHeldBack) {
      tell();
    }
    const child = spawn(argv[0], argv.slice(1), {
      cwd,
      env: { ...CHILD_ENV, ...env },
      stdio: ['ignore', isHeldBack ? 'pipe' : 'inherit', 'pipe'],
    });
    child.stdout?.on('data', (chunk) => held.push(chunk));
    child.stderr.on('data', (chunk) => {
      if (isHeldBack) {
        held.push(chunk);
      } else {
        process.stderr.write(chunk);
      }
      words = (words + chunk).slice(-wordsKept);
    });
    child.on('error', ({ message }) => resolve({ code: 1, words: message }));
    child.on('close', (code) => {
      tell();
      resolve({ code, words });
    });
  });
}
