import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';

import { commandWords } from '@skep/kernel/testing';
import { LAB_NAME, SAMPLE_IMAGE, run, startDockerLab, type Lab } from '@skep/lab';
import { findDebianClient } from '@skep/lab/clients';
import { afterAll, beforeAll, expect } from 'vitest';

import { copyPrograms, writePostgresContext } from './tutorial-images.ts';

export const HELPER_IMAGE = 'gnu-tools:1';
export const POSTGRES_IMAGE = 'shop-postgres:1';

/** A swarm of real Docker engines in a second lab. Its sockets are reachable from the tests, its network is not. */
export class DockerSwarm {
  directory = '';
  #lab: Lab | undefined;

  constructor(hosts: number) {
    beforeAll(async () => {
      const folders = (['dockerd', 'containerd'] as const).map((name) =>
        dirname(findDebianClient(name) ?? name),
      );
      process.env['PATH'] = [process.env['PATH'], ...folders].join(delimiter);
      this.directory = mkdtempSync(join(tmpdir(), 'skep-migrate-'));
      this.#lab = await startDockerLab(hosts, `${LAB_NAME}d`);
    }, 180_000);
    afterAll(async () => {
      await this.#lab?.down();
      rmSync(this.directory, { recursive: true, force: true });
    }, 180_000);
  }

  get lab(): Lab {
    if (this.#lab === undefined) {
      throw new Error('the Docker lab is not up');
    }
    return this.#lab;
  }

  socketOf(host: string): string {
    return this.lab.host(host).paths.dockerSocket;
  }

  async docker(host: string, ...args: readonly string[]): Promise<string> {
    const argv = ['docker', '--host', `unix://${this.socketOf(host)}`, ...commandWords(args)];
    const { exitCode, stdout, stderr } = await run(argv, {
      timeoutMs: 120_000,
      env: { ...process.env, DOCKER_BUILDKIT: '0' },
    });
    expect(exitCode, `docker ${args.join(' ')}: ${stderr}${stdout}`).toBe(0);
    return stdout.trim();
  }

  /** Writes a file into the test's directory, and returns its path. */
  file(name: string, content: string | Uint8Array): string {
    writeFileSync(join(this.directory, name), content);
    return join(this.directory, name);
  }

  /** Creates the stand-in for Debian's image from the programs of this machine. */
  async importHelperImage(hosts: readonly string[]): Promise<void> {
    const root = join(this.directory, 'helper');
    const programs = ['sh', 'sleep', 'cat', 'date', 'sync', 'find', 'tar'];
    copyPrograms(
      root,
      programs.map((name) => `/usr/bin/${name}`),
    );
    execFileSync('tar', ['-cf', `${root}.tar`, '-C', root, '.']);
    await Promise.all(hosts.map((host) => this.docker(host, 'import', `${root}.tar`, HELPER_IMAGE)));
  }

  /** Builds an image that no registry has. */
  async buildPostgres(host: string): Promise<void> {
    const context = join(this.directory, 'postgres');
    writePostgresContext(context, SAMPLE_IMAGE);
    await this.docker(host, 'build', '--network=none', '-q', '-t', POSTGRES_IMAGE, context);
  }
}
