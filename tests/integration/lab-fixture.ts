import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { commandWords, isFirstTier, testSize } from '@skep/kernel/testing';
import { afterAll, afterEach, beforeAll, expect } from 'vitest';

import {
  LAB_NAME,
  callSocket,
  run,
  waitUntil,
  type CommandResult,
  type Lab,
  type LabReport,
  type TopologyName,
} from '@skep/lab';

import { collectDiagnostics } from './lab-diagnostics.ts';
import { acquireLab, hasNextFile, releaseLab } from './shared-lab.ts';

/** The built `swarm` command. */
export const SWARM_CLI = fileURLToPath(new URL('../../apps/cli/dist/swarm.mjs', import.meta.url));

/** Starts faster than {@link SWARM_CLI}. The installed command uses it too. */
const SWARM_START = SWARM_CLI.replace(/\.mjs$/, '-start.mjs');

/** Some clients colour their output when CI is set, even in a pipe. */
const NO_COLOR_ENV = { ...process.env, NO_COLOR: '1' };

export interface LabFixtureOptions {
  readonly hosts: number;
  readonly managers: number;
  readonly topology?: TopologyName;
  /** Leaves the hosts outside any swarm. */
  readonly isBare?: boolean;
  readonly hasClocks?: boolean;
  /** Additional flags of each swarmd. */
  readonly agentFlags?: readonly string[];
  /**
   * Whether the tests need the history database. False saves the CPU time of PostgreSQL, and is the default in the first
   * tier. A soak run always starts it.
   */
  readonly readsHistory?: boolean;
  /** The tests leave every host running and in its role, so the next file of the job can use the lab. */
  readonly isReusable?: boolean;
}

/**
 * Lab for the tests of one file. It starts before the first test. After the last, it is handed to the next file or torn
 * down and checked for leaks.
 */
export class LabFixture {
  #lab: Lab | undefined;
  #report: LabReport | undefined;
  #folder: string | undefined;

  constructor({
    hosts,
    managers,
    topology,
    isBare = false,
    hasClocks = false,
    agentFlags = [],
    readsHistory = !isFirstTier(),
    isReusable = false,
  }: LabFixtureOptions) {
    const options = {
      hosts,
      managers,
      topology,
      isBare,
      hasClocks,
      agentFlags,
      hasDatabase: testSize({ gate: readsHistory, soak: true }),
    };
    // Stays undefined if no test runs, as after a failed `beforeAll`.
    let hasPassed: boolean | undefined;
    let file = '';
    beforeAll(async () => {
      this.#lab = await acquireLab(options, LAB_NAME);
      this.#report = await this.#lab.status();
    }, 180_000);
    afterEach(async ({ task }) => {
      const hasFailed = task.result?.state === 'fail';
      hasPassed = hasPassed !== false && !hasFailed;
      file = task.file.filepath;
      if (hasFailed && this.#lab !== undefined) {
        process.stderr.write(`after "${task.name}":\n${await collectDiagnostics(this.#lab)}\n`);
      }
    }, 60_000);
    // These hooks run in reverse order, so no daemon or container can still write to the folder.
    afterAll(() => {
      if (this.#folder !== undefined) {
        rmSync(this.#folder, { recursive: true, force: true });
      }
    });
    afterAll(async () => {
      if (isReusable && hasPassed === true && hasNextFile(file)) {
        await releaseLab(this.lab, options);
        return;
      }
      await this.#lab?.down({ keepLogs: hasPassed !== true });
      expect(this.#lab?.leftovers() ?? []).toEqual([]);
    }, 180_000);
  }

  /** Temporary directory for the file's tests. It is removed after the lab has been emptied or torn down. */
  get folder(): string {
    this.#folder ??= mkdtempSync(join(tmpdir(), 'skep-files-'));
    return this.#folder;
  }

  get lab(): Lab {
    if (this.#lab === undefined) {
      throw new Error('the lab is not up');
    }
    return this.#lab;
  }

  get report(): LabReport {
    if (this.#report === undefined) {
      throw new Error('the lab is not up');
    }
    return this.#report;
  }

  get image(): string {
    return this.report.sampleImage;
  }

  /**
   * Runs the unmodified docker CLI against a host's socket. Once all tasks of a service run, the CLI waits for the
   * service's `--update-monitor` period, which is five seconds if it is unset or 0.
   */
  docker(host: string, ...args: readonly string[]): Promise<CommandResult> {
    const socket = this.lab.host(host).paths.dockerSocket;
    return run(['docker', '--host', `unix://${socket}`, ...commandWords(args)], { timeoutMs: 90_000 });
  }

  /** Like {@link docker}, but asserts success and returns the trimmed output. */
  async dockerOk(host: string, ...args: readonly string[]): Promise<string> {
    const result = await this.docker(host, ...args);
    const taskErrors = result.exitCode === 0 ? '' : await this.#failedTasks(host);
    expect(result, `docker ${args.join(' ')}: ${result.stderr}${result.stdout}${taskErrors}`).toMatchObject({
      exitCode: 0,
    });
    return result.stdout.trim();
  }

  /** Returns a line for each task with an error, which is often the only record of why a command failed. */
  async #failedTasks(host: string): Promise<string> {
    const nodes = (await this.docker(host, 'node', 'ls', '--quiet')).stdout.split(/\s+/).filter(Boolean);
    const format = '{{if .Error}}{{.Name}} {{.ID}} {{.Node}} {{.CurrentState}} {{.Error}}{{end}}';
    const tasks = await this.docker(host, 'node', 'ps', '--no-trunc', '--format', format, ...nodes);
    return tasks.stdout.split('\n').filter(Boolean).join('\n');
  }

  /** Runs the swarm CLI against a host's socket. */
  swarm(host: string, ...args: readonly string[]): Promise<CommandResult> {
    const socket = this.lab.host(host).paths.apiSocket;
    return run([process.execPath, '--', SWARM_START, '--host', `unix://${socket}`, ...commandWords(args)], {
      timeoutMs: 90_000,
      env: NO_COLOR_ENV,
    });
  }

  async swarmOk(host: string, ...args: readonly string[]): Promise<string> {
    const result = await this.swarm(host, ...args);
    expect(result, `swarm ${args.join(' ')}: ${result.stderr}${result.stdout}`).toMatchObject({
      exitCode: 0,
    });
    return result.stdout.trim();
  }

  /** Runs a command in the client's namespace. */
  client(...argv: readonly string[]): Promise<CommandResult> {
    return run(this.lab.client(argv), { timeoutMs: 30_000, env: NO_COLOR_ENV });
  }

  /**
   * Waits until `docker service ls` would show `replicas`, such as `3/3`. Calls the API directly to avoid the CLI's
   * startup cost.
   */
  async waitReplicas(host: string, service: string, replicas: string, timeoutMs = 60_000): Promise<void> {
    const socket = this.lab.host(host).paths.dockerSocket;
    const filters = encodeURIComponent(JSON.stringify({ name: { [service]: true } }));
    const path = `/services?status=true&filters=${filters}`;
    await waitUntil(
      `${service} ${replicas}`,
      async () => {
        // A host that just crashed or started may not respond yet.
        const response = await callSocket(socket, { method: 'GET', path }).catch(() => undefined);
        return (
          response?.status === 200 &&
          (response.body as ListedService[]).some((one) => hasReplicas(one, service, replicas))
        );
      },
      { timeoutMs, everyMs: 200 },
    );
  }

  /** Returns the name of the leader's host, as seen from `from`. */
  async leader(from: string): Promise<string> {
    const nodes = await this.dockerOk(from, 'node', 'ls', '--format', '{{.Hostname}} {{.ManagerStatus}}');
    const line = nodes.split('\n').find((row) => row.endsWith(' Leader'));
    return line?.split(' ')[0] ?? '';
  }
}

interface ListedService {
  readonly Spec: { readonly Name: string };
  readonly ServiceStatus?: { readonly RunningTasks: number; readonly DesiredTasks: number };
}

function hasReplicas({ Spec, ServiceStatus }: ListedService, service: string, replicas: string): boolean {
  const { RunningTasks = 0, DesiredTasks = 0 } = ServiceStatus ?? {};
  return Spec.Name === service && `${String(RunningTasks)}/${String(DesiredTasks)}` === replicas;
}
