import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { run } from '@skep/lab';
import { beforeAll, expect, test, vi } from 'vitest';

import { HostPrograms } from '../compatibility/host-programs.ts';
import { LabFixture, SWARM_CLI } from './lab-fixture.ts';
import { readCodeBlocks } from './manual-examples.ts';
import { writeAdminerContext, writePostgresContext } from './tutorial-images.ts';

/** Runs every code block of the tutorial, in order. Only the example host names, addresses and token are replaced. */
const fixture = new LabFixture({ hosts: 2, managers: 1, isBare: true });
vi.setConfig({ testTimeout: 240_000, hookTimeout: 240_000 });

const SECTIONS = Map.groupBy(readCodeBlocks('docs/getting-started.md'), ({ section }) => section);

const directory = fixture.folder;
let joinToken = '';

function withLabValues(text: string): string {
  return text
    .replaceAll(/\b10\.0\.0\.(\d)\b/g, (_, number: string) => fixture.lab.host(`h${number}`).paths.address)
    .replaceAll(/\bnode(\d)\b/g, 'h$1')
    .replace('SWMTKN-1-...', () => joinToken);
}

async function runShell(host: string, script: string): Promise<string> {
  const target = fixture.lab.host(host);
  const result = await run(target.enter(['bash', '--norc', '-euc', `cd "$0"\n${script}`, directory]), {
    env: {
      PATH: `${join(directory, 'bin')}:${process.env['PATH'] ?? ''}`,
      HOME: directory,
      SKEP_HOST: `unix://${target.paths.apiSocket}`,
    },
    timeoutMs: 200_000,
  });
  const output = result.stdout + result.stderr;
  expect(result.exitCode, `${script}\n${output}`).toBe(0);
  return output;
}

/** Follows one section. Its consecutive commands on one host share a shell. */
async function follow(section: string): Promise<string> {
  const steps: { host: string; script: string }[] = [];
  for (const { language, text } of SECTIONS.get(section) ?? []) {
    const host = text.startsWith('# on node2\n') ? 'h2' : 'h1';
    const script = language === 'yaml' ? `cat >compose.yaml <<'END'\n${text}END\n` : text;
    const last = steps.at(-1);
    if (last?.host === host) {
      last.script += script;
    } else {
      steps.push({ host, script });
    }
  }
  let output = '';
  for (const { host, script } of steps) {
    output += await runShell(host, withLabValues(script));
    joinToken = /SWMTKN\S+/.exec(output)?.[0] ?? joinToken;
  }
  if (process.env['SKEP_TEST_LOG'] === '1') {
    process.stderr.write(output);
  }
  return output;
}

async function expectPage(version: string): Promise<void> {
  for (const { paths } of fixture.lab.hosts) {
    const { stdout } = await fixture.client('curl', '--silent', `http://${paths.address}:8080/`);
    expect(stdout).toBe(`version ${version}, database reachable\n`);
  }
}

const runningTasks = async (service: string, field: string): Promise<string[]> =>
  (
    await fixture.swarmOk('h1', `service ps --filter desired-state=running --format {{.${field}}} ${service}`)
  ).split('\n');

beforeAll(async () => {
  mkdirSync(join(directory, 'bin'));
  writeFileSync(join(directory, 'bin/swarm'), `#!/bin/sh\nexec ${process.execPath} ${SWARM_CLI} "$@"\n`, {
    mode: 0o755,
  });
  // The lab's registry is the mirror of Docker Hub.
  const [registry = ''] = fixture.image.split('/');
  await Promise.all(
    fixture.lab.hosts.map((host) =>
      new HostPrograms(host, [`--registry-mirror=http://${registry}`]).switchToToday(),
    ),
  );
  writePostgresContext(join(directory, 'postgres'), fixture.image);
  writeAdminerContext(join(directory, 'adminer'), fixture.image);
  for (const image of ['postgres:17', 'adminer:5.4.1', 'adminer:5.4.2']) {
    const [name = '', version = ''] = image.split(':');
    const tag = `${registry}/library/${image}`;
    await fixture.swarmOk('h1', `build --build-arg VERSION=${version} --tag ${tag}`, join(directory, name));
    await fixture.dockerOk('h1', 'push', tag);
  }
});

let databaseTasks: string[];

/** The outcome that each section describes. */
const CHECKS: Readonly<Record<string, (followSection: () => Promise<string>) => Promise<void>>> = {
  async 'Create the cluster'(followSection) {
    expect(await followSection()).toMatch(/https:\/\/\S+#/);
    await fixture.lab.waitReady(2);
  },
  async 'Deploy a database and a web application'(followSection) {
    expect(await followSection()).toContain('SELECT 1');
    await expectPage('5.4.1');
    databaseTasks = await runningTasks('shop_db', 'ID');
  },
  async 'Update the application'(followSection) {
    expect(await followSection()).toMatch(/shop_web .* 2\/2 .*adminer:5\.4\.2/);
    await expectPage('5.4.2');
    expect(await runningTasks('shop_db', 'ID')).toEqual(databaseTasks);
  },
  async 'Roll back'(followSection) {
    expect(await followSection()).toMatch(/Adminer 5\.4\.2[\s\S]*shop_web .* 2\/2 .*adminer:5\.4\.1/);
    await expectPage('5.4.1');
  },
  async 'Drain a node'(followSection) {
    const other = (await runningTasks('shop_db', 'Node'))[0] === 'h1' ? 'h2' : 'h1';
    expect(await followSection()).toContain('first order');
    expect(await runningTasks('shop_db shop_web', 'Node')).toEqual([other, other, other]);
    await expectPage('5.4.1');
  },
  async 'Clean up'(followSection) {
    await followSection();
    for (const kind of ['service', 'secret', 'volume']) {
      expect(await fixture.swarmOk('h1', kind, 'ls', '--quiet'), kind).toBe('');
    }
  },
};

test('every section with commands is checked', () => {
  expect([...SECTIONS.keys()]).toEqual(Object.keys(CHECKS));
});

test.each(Object.entries(CHECKS))('%s', (section, check) => check(() => follow(section)));
