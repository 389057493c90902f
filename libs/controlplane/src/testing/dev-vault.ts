import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';

import { fetchProgram } from './test-programs.ts';

/** A real Vault server that keeps its data in memory. It has a KV engine of version 2 at `secret/`. */
export class DevVault {
  readonly rootToken = 'root-token-of-the-test';
  readonly address: string;
  readonly #child: ChildProcess;
  readonly #started: Promise<void>;

  /** `prefix` is a command that enters a network namespace. */
  constructor(listen: string, prefix: readonly string[] = []) {
    this.address = `http://${listen}`;
    const flags = [
      '-dev',
      '-dev-no-store-token',
      `-dev-root-token-id=${this.rootToken}`,
      `-dev-listen-address=${listen}`,
    ];
    const [program = '', ...args] = [...prefix, fetchProgram('vault'), 'server', ...flags];
    this.#child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    this.#started = new Promise((resolve, reject) => {
      let log = '';
      this.#child.once('close', () => reject(new Error(`vault exited: ${log}`)));
      const onData = (chunk: unknown): void => {
        log += String(chunk);
        if (log.includes('Root Token:')) {
          resolve();
        }
      };
      this.#child.stdout?.on('data', onData);
      this.#child.stderr?.on('data', onData);
    });
  }

  async ready(): Promise<this> {
    await this.#started;
    return this;
  }

  /** Calls the API as root. It works only without a `prefix`. */
  async call(method: string, path: string, body?: object): Promise<unknown> {
    const headers = { 'x-vault-token': this.rootToken };
    const response = await fetch(`${this.address}/v1/${path}`, {
      method,
      headers,
      body: body ? JSON.stringify(body) : null,
    });
    const text = await response.text();
    if (!response.ok) {
      throw new Error(`${method} ${path}: ${text}`);
    }
    return text === '' ? undefined : JSON.parse(text);
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      this.#child.kill('SIGKILL');
      await once(this.#child, 'close');
    }
  }
}
