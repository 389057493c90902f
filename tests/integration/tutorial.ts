import { join } from 'node:path';

import { beforeAll, expect, test } from 'vitest';

import type { CodeBlock } from './manual-examples.ts';
import { scriptOf, type ManualShell } from './manual-shell.ts';
import { writeAdminerContext, writePostgresContext } from './tutorial-images.ts';

/**
 * Registers tests that run every code block of the tutorial, in order, on two hosts outside any cluster. Only the example
 * host names, addresses and token are replaced. The hosts then form an empty cluster.
 */
export function testTutorial(shell: ManualShell, blocks: readonly CodeBlock[]): void {
  const { fixture } = shell;
  const sections = Map.groupBy(blocks, ({ section }) => section);
  let joinToken = '';

  /** Follows one section. Its consecutive commands on one host share a shell. */
  async function follow(section: string): Promise<string> {
    const steps: { host: string; script: string }[] = [];
    for (const block of sections.get(section) ?? []) {
      const host = block.text.startsWith('# on node2\n') ? 'h2' : 'h1';
      const script = scriptOf(block);
      const last = steps.at(-1);
      if (last?.host === host) {
        last.script += script;
      } else {
        steps.push({ host, script });
      }
    }
    let output = '';
    for (const { host, script } of steps) {
      output += await shell.run(host, script.replace('SWMTKN-1-...', joinToken));
      joinToken = /SWMTKN\S+/.exec(output)?.[0] ?? joinToken;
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
      await fixture.swarmOk(
        'h1',
        `service ps --filter desired-state=running --format {{.${field}}} ${service}`,
      )
    ).split('\n');

  beforeAll(async () => {
    const [postgres, adminer] = [join(fixture.folder, 'postgres'), join(fixture.folder, 'adminer')];
    writePostgresContext(postgres, fixture.image);
    writeAdminerContext(adminer, fixture.image);
    await shell.publish('postgres:17', postgres);
    await shell.publish('adminer:5.4.1', adminer);
    await shell.publish('adminer:5.4.2', adminer);
  });

  let databaseTasks: string[];

  /** The outcome that each section describes. */
  const checks: Readonly<Record<string, (followSection: () => Promise<string>) => Promise<void>>> = {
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
    expect([...sections.keys()]).toEqual(Object.keys(checks));
  });

  test.each(Object.entries(checks))('%s', (section, check) => check(() => follow(section)));
}
