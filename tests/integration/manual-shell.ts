import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { run } from '@skep/lab';
import { beforeAll, expect } from 'vitest';

import { HostPrograms } from '../compatibility/host-programs.ts';
import { SWARM_CLI, type LabFixture } from './lab-fixture.ts';
import type { CodeBlock } from './manual-examples.ts';

/** Runs examples of the manual as root on the hosts of a lab, whose registry is the mirror of Docker Hub. */
export class ManualShell {
  readonly fixture: LabFixture;

  constructor(fixture: LabFixture) {
    this.fixture = fixture;
    beforeAll(async () => {
      const bin = join(fixture.folder, 'bin');
      mkdirSync(bin);
      writeFileSync(join(bin, 'swarm'), `#!/bin/sh\nexec ${process.execPath} ${SWARM_CLI} "$@"\n`, {
        mode: 0o755,
      });
      const flags = [`--registry-mirror=http://${this.#registry}`];
      await Promise.all(fixture.lab.hosts.map((host) => new HostPrograms(host, flags).switchToToday()));
    });
  }

  get #registry(): string {
    return this.fixture.image.split('/')[0] ?? '';
  }

  /** Builds a stand-in for an image of Docker Hub. The build argument `VERSION` is its tag. */
  async publish(image: string, context: string): Promise<void> {
    const [, version = 'latest'] = image.split(':');
    const tag = `${this.#registry}/${image.includes('/') ? '' : 'library/'}${image}`;
    await this.fixture.swarmOk('h1', `build --build-arg VERSION=${version} --tag ${tag}`, context);
    await this.fixture.dockerOk('h1', 'push', tag);
  }

  /** Runs a script in the fixture's folder and returns its output. The example addresses and host names are replaced. */
  async run(host: string, example: string): Promise<string> {
    const { lab, folder } = this.fixture;
    const target = lab.host(host);
    const script = example
      .replaceAll(/\b10\.0\.0\.(\d)\b/g, (_, number: string) => lab.host(`h${number}`).paths.address)
      .replaceAll(/\b(?:node|worker-)(\d)\b/g, 'h$1');
    const result = await run(target.enter(['bash', '--norc', '-euc', `cd "$0"\n${script}`, folder]), {
      env: {
        PATH: `${join(folder, 'bin')}:${process.env['PATH'] ?? ''}`,
        HOME: folder,
        SKEP_HOST: `unix://${target.paths.apiSocket}`,
        DOCKER_HOST: `unix://${target.paths.dockerSocket}`,
      },
      timeoutMs: 200_000,
    });
    const output = result.stdout + result.stderr;
    expect(result.exitCode, `${script}\n${output}`).toBe(0);
    if (process.env['SKEP_TEST_LOG'] === '1') {
      process.stderr.write(output);
    }
    return output;
  }
}

/** Returns the commands of a block. A YAML block is saved as `compose.yaml`. */
export function scriptOf({ language, text }: CodeBlock): string {
  return language === 'yaml' ? `cat >compose.yaml <<'END'\n${text}END\n` : text;
}
