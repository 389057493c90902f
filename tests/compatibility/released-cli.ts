import { spawn, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { expect } from 'vitest';

import { testSize } from '@skep/kernel/testing';
import { run } from '@skep/lab';

import type { CliResult } from './cli-worker.ts';
import type { ClientLab } from './client-lab.ts';
import type { ReleaseBuild } from './release-build.ts';

const WORKER = fileURLToPath(new URL('cli-worker.ts', import.meta.url));
const USES_WORKER = testSize({ gate: true, soak: false });

/** Runs a released CLI in the client's network namespace. */
export class ReleasedCli {
  readonly #lab: ClientLab;
  readonly #build: ReleaseBuild;
  #worker: ChildProcess | undefined;

  constructor(lab: ClientLab, build: ReleaseBuild) {
    this.#lab = lab;
    this.#build = build;
  }

  /** A command with `input` gets its own process. In the gate, the others share one. */
  async run(argv: readonly string[], input?: string): Promise<CliResult> {
    if (USES_WORKER && input === undefined) {
      return this.#runInWorker(argv);
    }
    const options = { env: this.#environment(), input: input ?? '', timeoutMs: 120_000 };
    const { exitCode, stdout, stderr } = await run(this.#node(this.#build.cli, ...argv), options);
    return { exitCode, output: stdout + stderr };
  }

  /** Runs a command line that must succeed, and returns its output. */
  async ok(commandLine: string, input?: string): Promise<string> {
    const { exitCode, output } = await this.run(commandLine.split(' '), input);
    expect(exitCode, `swarm ${commandLine}\n${output}`).toBe(0);
    return output.trim();
  }

  stop(): void {
    this.#worker?.kill();
  }

  #runInWorker(argv: readonly string[]): Promise<CliResult> {
    const [program = '', ...args] = this.#node(WORKER, this.#build.cliProgram);
    const worker = (this.#worker ??= spawn(program, args, {
      env: this.#environment(),
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    }));
    return new Promise((resolve, reject) => {
      const onExit = (code: number | null): void => {
        this.#worker = undefined;
        reject(new Error(`the CLI exited with code ${String(code)} in: swarm ${argv.join(' ')}`));
      };
      worker.once('exit', onExit).once('message', (result) => {
        worker.off('exit', onExit);
        resolve(result as CliResult);
      });
      worker.send(argv);
    });
  }

  #node(...args: readonly string[]): string[] {
    return this.#lab.fixture.lab.client([process.execPath, '--', ...args]);
  }

  #environment(): NodeJS.ProcessEnv {
    return { PATH: process.env['PATH'], HOME: this.#lab.file('home'), NO_COLOR: '1' };
  }
}
