import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { VERSION } from '@skep/kernel';
import { callSocket, copyProgram, must, waitUntil, type Host } from '@skep/lab';
import { findInstallations } from '@skep/manager/testing';

import { buildRelease, installRelease } from './release-build.ts';
import { PREVIOUS, type Release } from './releases.ts';
import { EVENTUALLY } from './sample-cluster.ts';

const START = { timeoutMs: 120_000, everyMs: 200 };

/** Switches a lab host between the current build and a release. Its flags, disk and containers are preserved. */
export class HostPrograms {
  readonly #host: Host;
  readonly #currentArgv: readonly string[];
  /** If the checkout lacks the PostgreSQL version of a release, this runs a copy with the release's binaries. */
  #todayArgv: readonly string[];

  /** @param extraFlags are added to the flags with which the lab started swarmd. */
  constructor(host: Host, extraFlags: readonly string[] = []) {
    this.#host = host;
    const argv = readFileSync(`/proc/${String(host.agent?.pid)}/cmdline`, 'utf8').split('\0');
    this.#currentArgv = [...argv.filter(Boolean), ...extraFlags];
    this.#todayArgv = this.#currentArgv;
  }

  async switchToRelease(release: Release): Promise<void> {
    const [node = ''] = this.#currentArgv;
    const program = this.#currentArgv.findIndex((word) => word.endsWith('/agent/dist/swarmd.mjs'));
    const root = resolve(this.#currentArgv[program] ?? '', '../../..');
    const { swarmd, manager, postgres } = await installRelease(release, root);
    if (!hasPostgresOf(release) && this.#todayArgv === this.#currentArgv) {
      const copy = copyProgram({ root, node }, `${this.#host.paths.dataRoot}-program`);
      const installation = join(copy.root, 'postgres', String(release.postgresMajor));
      await must(['install', '-d', '-m', '755', installation]);
      await must(['cp', '-aT', postgres, installation]);
      this.#todayArgv = [
        copy.node,
        ...this.#currentArgv.slice(1).map((word) => word.replace(`${root}/apps/`, `${copy.root}/apps/`)),
      ];
    }
    const flags = this.#currentArgv
      .slice(program + 1)
      .filter((flag) => !release.unknownAgentFlags.some((name) => flag.startsWith(`${name}=`)))
      .map((flag) => (flag.startsWith('--manager-bin=') ? `--manager-bin=${manager}` : flag));
    if (release !== PREVIOUS) {
      // The lab has started the current build on the empty directory, which recorded a format that this release does not write.
      rmSync(join(this.#host.paths.dataRoot, 'format.json'), { force: true });
    }
    await this.#restart([node, swarmd, ...flags], release.version);
  }

  switchToToday(): Promise<void> {
    return this.#restart(this.#todayArgv, VERSION);
  }

  /** Stops swarmd and the manager. The containers keep running. */
  async stop(): Promise<void> {
    const host = this.#host;
    const { agent, manager } = host;
    if (agent !== undefined) {
      await host.killAgent();
    }
    // A manager outlives swarmd, and swarmd 0.1.0 does not replace a manager of another version.
    if (manager !== undefined) {
      await host.killManager();
    }
    // Version 0.1.0 does not wait until the kernel has closed the files of a killed process.
    const pids = [agent, manager].flatMap((record) => record?.pid ?? []);
    await waitUntil(
      'the killed processes are gone',
      () => !pids.some((pid) => existsSync(`/proc/${String(pid)}`)),
      START,
    );
  }

  /** Starts the current build on a stopped host, without waiting for its manager. */
  startToday(): Promise<void> {
    return this.#start(this.#todayArgv, VERSION);
  }

  async #restart(argv: readonly string[], version: string): Promise<void> {
    const isManager = this.#host.manager !== undefined;
    await this.stop();
    await this.#start(argv, version);
    if (isManager) {
      await waitForManager(this.#host, version);
    }
  }

  async #start(argv: readonly string[], version: string): Promise<void> {
    const host = this.#host;
    await must(host.enter(['sh', '-c', `"$@" </dev/null >>${host.paths.agentLog} 2>&1 &`, 'sh', ...argv]));
    await waitUntil(
      `swarmd ${version} runs on ${host.paths.name}`,
      async () => host.agent !== undefined && (await tryGet(host, '/local/v1/info'))?.['version'] === version,
      START,
    );
  }
}

/** Whether the checkout runs the PostgreSQL version of a release or a later one, as the packages do. */
export function hasPostgresOf({ postgresMajor }: Release): boolean {
  return (findInstallations()[0]?.major ?? 0) >= postgresMajor;
}

/** Waits until a manager of `version` serves requests, including those for its history database. */
export async function waitForManager(host: Host, version: string): Promise<void> {
  await waitUntil(
    `manager ${version} and its database run on ${host.paths.name}`,
    async () => {
      const health = await tryGet(host, '/api/v1/health');
      return (
        // Managers of 0.1.0 report `0.1.0-dev`.
        String(health?.['build']).startsWith(version) &&
        health?.['quorum'] === true &&
        (await tryGet(host, '/api/v1/audit?limit=1'))?.['source'] === 'database'
      );
    },
    START,
  );
}

async function tryGet({ paths }: Host, path: string): Promise<Readonly<Record<string, unknown>> | undefined> {
  const request = { method: 'GET', path, timeoutMs: 10_000 };
  const response = await callSocket(paths.apiSocket, request).catch(() => undefined);
  return response?.status === 200 ? (response.body as Record<string, unknown>) : undefined;
}

/** Runs the CLI of a release against the local socket of a host, and fails if the command does. */
export async function runReleasedCli(release: Release, host: Host, args: readonly string[]): Promise<void> {
  const { cli } = await buildRelease(release);
  const target = ['--host', `unix://${host.paths.apiSocket}`];
  await must([process.execPath, '--', cli, ...target, ...args], { timeoutMs: EVENTUALLY.timeout });
}
