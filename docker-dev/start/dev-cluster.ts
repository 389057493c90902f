import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { SwarmError, errorMessage } from '@skep/kernel';

import { removeCgroup, remainingCgroups } from '../lab/cgroups.ts';
import { run } from '../lab/command.ts';
import { callSocket, mustCall } from '../lab/local-api.ts';
import { isAlive, recordProcess, signalProcess, waitUntil, type ProcessRecord } from '../lab/processes.ts';
import { CHECKOUT, agentArgv, type AgentPaths } from '../lab/program.ts';
import { readableProgram } from '../lab/readable-program.ts';
import { dissolveVolumeSets } from '../lab/volume-sets.ts';

export interface DevClusterConfig extends AgentPaths {
  readonly root: string;
  readonly logFile: string;
  readonly advertiseAddr: string;
  readonly apiAddr: string;
}

/** The single-node cluster of `npm start`. swarmd is a child process and stores all its data in one directory. */
export class DevCluster {
  readonly #config: DevClusterConfig;
  #child: ChildProcess | undefined;
  #record: ProcessRecord | undefined;

  constructor(config: DevClusterConfig) {
    this.#config = config;
  }

  get socket(): string {
    return join(this.#config.runRoot, 'skep.sock');
  }

  get dockerSocket(): string {
    return join(this.#config.runRoot, 'docker.sock');
  }

  /** Starts swarmd and initializes the cluster. */
  async start(): Promise<void> {
    mkdirSync(this.#config.runRoot, { recursive: true });
    mkdirSync(this.#config.dataRoot, { recursive: true });
    const log = openSync(this.#config.logFile, 'a');
    const copy = join(this.#config.root, 'program');
    // A killed run may have left a copy of an older build.
    rmSync(copy, { recursive: true, force: true });
    const [node = '', ...args] = agentArgv(this.#config, readableProgram(CHECKOUT, copy));
    args.push(`--api-addr=${this.#config.apiAddr}`);
    // Use a separate process group, so that Ctrl-C reaches only this process and the shutdown is orderly.
    const child = spawn(node, args, { stdio: ['ignore', log, log], detached: true });
    closeSync(log);
    this.#child = child;
    this.#record = recordProcess(child.pid ?? 0);
    let exitCode: number | undefined;
    child.once('exit', (code) => (exitCode = code ?? 1));
    await waitUntil('waiting for swarmd to start', () => exitCode !== undefined || existsSync(this.socket), {
      timeoutMs: 20_000,
    });
    if (exitCode !== undefined) {
      throw new SwarmError(
        'failed_precondition',
        `swarmd exited during startup (${String(exitCode)}): ${this.#lastLogLine()}`,
      );
    }
    await mustCall(this.socket, {
      method: 'POST',
      path: '/local/v1/init',
      body: { advertiseAddr: this.#config.advertiseAddr },
    });
  }

  /** Calls `listener` when swarmd exits. */
  onExit(listener: (code: number) => void): void {
    this.#child?.once('exit', (code) => listener(code ?? 1));
  }

  #lastLogLine(): string {
    return readFileSync(this.#config.logFile, 'utf8').trim().split('\n').at(-1) ?? '';
  }

  /** Stops the cluster and removes its data. Returns the paths that could not be removed. */
  async remove(): Promise<string[]> {
    const record = this.#record;
    if (record !== undefined && isAlive(record)) {
      await callSocket(this.socket, {
        method: 'POST',
        path: '/local/v1/leave',
        body: { force: true },
        timeoutMs: 30_000,
      }).catch((error: unknown) =>
        process.stderr.write(`  failed to leave the cluster: ${errorMessage(error)}\n`),
      );
      await callSocket(this.socket, { method: 'POST', path: '/local/v1/purge', timeoutMs: 60_000 }).catch(
        (error: unknown) =>
          process.stderr.write(`  failed to remove containers and networks: ${errorMessage(error)}\n`),
      );
      signalProcess(record, 'SIGTERM');
      await waitUntil('waiting for swarmd to exit', () => !isAlive(record), { timeoutMs: 20_000 }).catch(
        () => {
          signalProcess(record, 'SIGKILL');
        },
      );
    }
    // swarmd pins its mount namespace with a bind mount, so that a restarted swarmd finds the containers' mounts.
    const handles = join(this.#config.runRoot, 'namespaces');
    for (const mounted of [join(handles, 'mount'), handles]) {
      await run(['umount', mounted]);
    }
    removeCgroup(this.#config.cgroup);
    const isDissolved = await dissolveVolumeSets(this.#config.dataRoot).then(
      () => true,
      (error: unknown) => {
        process.stderr.write(`  failed to save data directories: ${errorMessage(error)}\n`);
        return false;
      },
    );
    const { root, runRoot } = this.#config;
    const folders = [root, runRoot].filter((path) => (path === root && !isDissolved) || !tryRemove(path));
    return [...remainingCgroups(this.#config.cgroup), ...folders];
  }
}

/** Removes a directory. Returns false if it is busy. */
function tryRemove(path: string): boolean {
  try {
    rmSync(path, { recursive: true, force: true });
    return true;
  } catch {
    return false;
  }
}
