// Runs command lines of a released CLI in one long-lived process: node cli-worker.ts <module with createProgram>.
// Starting the CLI costs far more CPU time than most of its commands.
import { on } from 'node:events';

export interface CliResult {
  readonly exitCode: number;
  /** Standard output and standard error. */
  readonly output: string;
}

interface Program {
  parseAsync(argv: readonly string[], options: { readonly from: 'user' }): Promise<unknown>;
}

const requests = on(process, 'message') as AsyncIterable<[string[]]>;
const { createProgram } = (await import(process.argv[2] ?? '')) as { createProgram: () => Program };

let output = '';
function capture(chunk: string | Uint8Array, ...rest: unknown[]): boolean {
  output += Buffer.from(chunk).toString();
  (rest.find((argument) => typeof argument === 'function') as (() => void) | undefined)?.();
  return true;
}
process.stdout.write = capture;
process.stderr.write = capture;

async function runCommand(argv: readonly string[]): Promise<CliResult> {
  output = '';
  process.exitCode = 0;
  try {
    await createProgram().parseAsync(argv, { from: 'user' });
    return { exitCode: process.exitCode, output };
  } catch (error) {
    return { exitCode: 1, output: output + String(error) };
  }
}

for await (const [argv] of requests) {
  process.send?.(await runCommand(argv));
}
