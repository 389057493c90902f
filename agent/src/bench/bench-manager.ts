import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { createClient, type Client } from '@skep/contract';
import { pollUntil } from '@skep/io/timers';
import { present, tryParseJson } from '@skep/kernel';
import { NODE_FILE } from '@skep/wire';

import type { NodeTls } from '../cluster/identity-store.ts';
import { connectManager } from '../docker-api/swarm/manager-transport.ts';
import { directoryBytes } from '../engine/volume/local/directory-bytes.ts';
import { SEMI_SPACE_FLAG } from '../supervise/heap/heap-flags.ts';
import { prioritizeManager } from '../supervise/host/process-priority.ts';
import { remoteOf, type ManagerCalls, type ProfileCalls, type Remote } from './fleet-protocol.ts';

const EXPECTED_WARNINGS = new Set(['disclosed', 'lost the connection to a manager']);

/** Copies the probe as JavaScript, and returns its path. Node's TypeScript loader would add memory to each thread of the manager. */
function writeProbe(directory: string): string {
  for (const name of ['manager-probe', 'cpu-profile', 'fleet-protocol']) {
    const source = stripTypeScriptTypes(readFileSync(new URL(`${name}.ts`, import.meta.url), 'utf8'));
    writeFileSync(join(directory, `${name}.mjs`), source.replaceAll(".ts';", ".mjs';"));
  }
  return join(directory, 'manager-probe.mjs');
}

export interface BenchManagerOptions {
  readonly program: string;
  readonly directory: string;
  readonly address: string;
  readonly tls: Partial<NodeTls>;
  /** Called when this manager, as the leader, misses the heartbeats of a node. */
  readonly onTimeout: (nodeId: string) => void;
}

/** The real manager program in its own process, without PostgreSQL. It has the heap flags and CPU priority that swarmd gives it. */
export class BenchManager {
  readonly client: Client;
  readonly #options: BenchManagerOptions;
  #child: ChildProcess | undefined;
  #remote: Remote<ManagerCalls & ProfileCalls> | undefined;

  constructor(options: BenchManagerOptions) {
    const { directory, tls } = options;
    this.#options = options;
    this.client = createClient(connectManager(join(directory, 'manager', 'manager.sock')).transport);
    mkdirSync(join(directory, 'node'), { recursive: true });
    const files = { key: tls.keyPem, certificate: tls.certificatePem, ca: tls.caPem };
    for (const [name, pem] of Object.entries(files)) {
      if (pem !== undefined) {
        writeFileSync(join(directory, 'node', NODE_FILE[name as keyof typeof files]), pem);
      }
    }
  }

  get call(): Remote<ManagerCalls & ProfileCalls> {
    return present(this.#remote, 'the manager process');
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  diskBytes(): Promise<number> {
    return directoryBytes(this.#options.directory);
  }

  /** Resolves when the manager serves its API. */
  async start(...origin: string[]): Promise<void> {
    const { program, directory, address, onTimeout } = this.#options;
    const flags = [
      ...['--data-root', directory, '--run-root', directory, '--advertise-addr', address, '--no-database'],
      ...['--listen-addr', `${address}:2377`, '--api-addr', `${address}:8377`, '--log-level', 'warn'],
    ];
    const child = fork(program, [...flags, ...origin], {
      env: { ...process.env, NODE_ENV: 'production', NODE_OPTIONS: SEMI_SPACE_FLAG },
      execArgv: ['--no-warnings', '--import', writeProbe(directory)],
      stdio: ['ignore', 'inherit', 'pipe', 'ipc'],
    });
    this.#child = child;
    this.#remote = remoteOf(child);
    createInterface(present(child.stderr ?? undefined, 'the log')).on('line', (line) => {
      const { msg = '', nodeId = '' } = (tryParseJson(line) ?? {}) as { msg?: string; nodeId?: string };
      if (msg === 'node heartbeat timed out') {
        onTimeout(nodeId);
      } else if (!EXPECTED_WARNINGS.has(msg)) {
        console.error(`${address}: ${line.slice(0, 300)}`);
      }
    });
    const isServing = (): Promise<boolean> => this.client.call('getCluster').then(Boolean, () => false);
    if (!(await pollUntil(isServing, { timeoutMs: 120_000, intervalMs: 200 }))) {
      throw new Error(`the manager at ${address} did not start`);
    }
    prioritizeManager(child.pid ?? 0, { info: () => undefined });
  }

  /** Returns the certificates that the first manager has issued to itself, and stores them as swarmd does. */
  adoptIdentity(): Omit<NodeTls, 'keyPem'> {
    const { directory } = this.#options;
    const issued = readFileSync(join(directory, 'raft', 'identity.json'), 'utf8');
    const { certificatePem, caPem } = JSON.parse(issued) as NodeTls;
    writeFileSync(join(directory, 'node', NODE_FILE.certificate), certificatePem);
    writeFileSync(join(directory, 'node', NODE_FILE.ca), caPem);
    return { certificatePem, caPem };
  }

  /** Like the loss of its host, this closes no connection. */
  freeze(): void {
    this.#child?.kill('SIGSTOP');
  }

  async kill(): Promise<void> {
    if (this.#child?.kill('SIGKILL') === true) {
      await once(this.#child, 'exit');
    }
  }
}
