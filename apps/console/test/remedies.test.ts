import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { consoleRemedies } from '@skep/reasons/remedies';

import { PAGE_LIST } from '../navigation/pages.ts';

const shown = (message: string) =>
  consoleRemedies(message)
    .map((part) => (typeof part === 'string' ? part : `[${part.label}](${part.href})`))
    .join('');

test.each([
  ['run "swarm volume promote db --to w1" first', 'use [Volume db › Promote](/volume?name=db) first'],
  ['replace it: swarm node rm --force m2', 'replace it: [Node m2 › Remove](/node?name=m2)'],
  ['demote one (swarm node demote)', 'demote one ([Nodes › Demote](/nodes))'],
  ['with "swarm --project a secret create x FILE"', 'with [Secrets](/secrets?project=a)'],
  ['see "swarm stack git STACK --forget-host-key"', 'see [Applications › Git](/)'],
  ['see "swarm floating-ip set"', 'see [Domains › Floating IP](/domains?tab=proxy)'],
  ['see "swarm schedule history job"', 'see [Service job › Schedule](/service?name=job)'],
  ['see "swarm service autoscale set web"', 'see [Service web › Scaling](/service?name=web&tab=scaling)'],
  ['mount its disk, or pass --empty to start', 'mount its disk, or use “Start empty” to start'],
  ['run "swarm leave --force" on it', 'run "swarm leave --force" on it'],
  ['the swarm has no leader', 'the swarm has no leader'],
])('%s', (message, expected) => {
  expect(shown(message)).toBe(expected);
});

/** These run on a host or manage keys, or have an exact image or schedule that a link would lose. */
const CLI_ONLY = /^swarm (?:init|join|leave|login|restore|setup-link|sops|service update)\b/;

test('every command that the managers recommend links to a page', () => {
  const root = join(import.meta.dirname, '../../..');
  const commands = globSync('{apps/manager,libs/{controlplane,orchestrator,model}}/src/**/*.ts', {
    cwd: root,
  })
    .filter((path) => !/test\.ts$|generated/.test(path))
    .flatMap((path) => readFileSync(join(root, path), 'utf8').match(/"swarm [^"\n]+"/g) ?? [])
    .map((text) => text.replace('${kind} create', 'secret create').replaceAll(/\$\{[^}]*\}/g, 'x'))
    .filter((text) => !CLI_ONLY.test(text.slice(1)));
  const paths = new Set(PAGE_LIST.map(({ path }) => path));
  const isLinked = (text: string) =>
    consoleRemedies(text).some(
      (part) => typeof part !== 'string' && paths.has(part.href.split('?')[0] ?? ''),
    );
  expect(commands.length).toBeGreaterThan(100);
  expect(commands.filter((text) => !isLinked(text))).toEqual([]);
});
