import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { messages as en } from '../i18n/en.ts';
import { messages as fr } from '../i18n/fr.ts';

const ROOT = join(import.meta.dirname, '..');
const FOLDERS = [
  'app',
  'features',
  'components',
  'navigation',
  'ui',
  'live',
  'logs',
  'edit',
  'api',
  'i18n',
  'terminal',
];

function flatten(value: object, path = ''): Map<string, string> {
  const found = new Map<string, string>();
  for (const [key, inner] of Object.entries(value)) {
    const keyPath = path === '' ? key : `${path}.${key}`;
    if (typeof inner === 'string') {
      found.set(keyPath, inner);
    } else {
      flatten(inner as object, keyPath).forEach((text, at) => found.set(at, text));
    }
  }
  return found;
}

function listFiles(folder: string): string[] {
  return readdirSync(folder).flatMap((name) => {
    const path = join(folder, name);
    return statSync(path).isDirectory() ? listFiles(path) : [path];
  });
}

/** Returns the names of a message's arguments and tags, ignoring their formats. */
function placeholdersOf(text: string): string[] {
  const names = new Set<string>();
  let depth = 0;
  for (let at = 0; at < text.length; at += 1) {
    const rest = text.slice(at);
    const placeholder = /^\{\s*(\w+)\s*(,|\})/.exec(rest);
    if (placeholder?.[1] !== undefined && isArgument(text, at)) {
      names.add(placeholder[1]);
    }
    depth += text.charAt(at) === '{' ? 1 : text.charAt(at) === '}' ? -1 : 0;
    const tag = /^<(\w+)>/.exec(rest);
    if (tag?.[1] !== undefined) {
      names.add(`<${tag[1]}>`);
    }
  }
  expect(depth, `braces of ${text}`).toBe(0);
  return [...names].sort();
}

/** A brace after `one`, `other`, `=0` or a select key opens a branch, not an argument. */
function isArgument(text: string, at: number): boolean {
  return !/(?:=\d+|zero|one|two|few|many|other|startfirst|forced|rollback|continue|notify)\s*$/.test(
    text.slice(0, at),
  );
}

const english = flatten(en);
const french = flatten(fr);
const sources = FOLDERS.flatMap((folder) => listFiles(join(ROOT, folder)))
  .filter((path) => /\.tsx?$/.test(path) && !path.includes('.test.'))
  .map((path) => readFileSync(path, 'utf8'));

test('both languages have the same keys', () => {
  expect([...french.keys()].sort()).toEqual([...english.keys()].sort());
});

test('each message has the same arguments in both languages', () => {
  const unequal = [...english].filter(
    ([key, text]) => placeholdersOf(french.get(key) ?? '').join() !== placeholdersOf(text).join(),
  );
  expect(unequal.map(([key]) => key)).toEqual([]);
});

test('uses typographic apostrophes, because straight ones are ICU escapes', () => {
  const straight = [...english, ...french].filter(([, text]) => text.includes("'")).map(([key]) => key);
  expect(straight).toEqual([]);
});

test('French punctuation is preceded by a narrow no-break space', () => {
  const offenders = [...french].filter(([, text]) => / [;:!?»]|« /.test(text)).map(([key]) => key);
  expect(offenders).toEqual([]);
});

test('no French word that elides before a vowel precedes a role name', () => {
  const offenders = [...french]
    .filter(([, text]) => /(?<!\p{L})(?:[dl]e|la|que) \{role\}/u.test(text))
    .map(([key]) => key);
  expect(offenders).toEqual([]);
});

test('no French message is untranslated', () => {
  const same = [...english].filter(
    ([key, text]) => french.get(key) === text && /\b(the|and|of|is|to)\b/.test(text),
  );
  expect(same).toEqual([]);
});

/** Prefixes of keys that are built at run time. */
const COMPUTED = [
  'containers.confirmTitle.',
  'containers.explain.',
  'containers.verbs.',
  'filters.keys.',
  'filters.values.',
  'health.counts.',
  'health.names.',
  'health.notices.',
  'health.status.',
  'hosts.kind.',
  'hosts.missingReason.',
  'backups.jobs.',
  'backups.problems.',
  'stackBackups.ops.',
  'stackBackups.phases.',
  'stackMove.phases.',
  'storage.problems.',
  'states.',
  'storage.nodeStates.',
  'storage.stale.',
  'problems.',
  'projects.bindings.hints.',
  'projects.bindings.kinds.',
  'projects.roleText.',
  'projects.shares.kinds.',
  'projects.shares.risks.',
  'shell.deploy.',
  'shell.freshness.',
  'shell.groups.',
  'shell.roles.',
  'shell.themes.',
  'nodes.obstacles.',
  'nodes.roles.',
  'nodes.verbs.',
  'nodes.dialog.',
  'nodes.explain.',
  'nodes.reachabilityStates.',
  'secondFactor.add.',
  'secondFactor.effects.',
  'secondFactor.errors.',
  'secondFactor.obstacles.',
  'secondFactor.policies.',
  'secondFactor.types.',
  'service.modes.',
  'service.restartOn.',
  'service.publish.',
  'service.failurePolicy.',
  'task.tabs.',
  'terminal.phase.',
  'task.healthStates.',
  'payloads.create.',
  'payloads.createText.',
  'payloads.empty.',
  'payloads.emptyText.',
  'payloads.removeText.',
  'payloads.secrets',
  'payloads.configs',
  'deployments.phases.',
  'deployments.triggers.',
  'plan.fields.',
  'plan.op.',
  'plan.kind.',
  'history.via.',
  'notifications.severityHints.',
  'auditLog.problems.',
  'logs.socket.',
  'logs.levelNames.',
  'roles.permissions.',
  'roles.risk.',
  'tokens.roleText.',
  'me.keyGroups.',
  'me.keys.',
  'me.densities.',
  'me.times.',
  'cluster.addressPools.',
  'cluster.reservedPorts.',
  'cluster.rotation.phases.',
  'domains.acme.credentials.',
  'domains.acme.hints.',
  'domains.acme.labels.',
  'domains.sources.',
  'domains.upload.chainPem.',
  'domains.upload.keyPem.',
  'deploy.errors.',
  'deploy.fields.',
  'deploy.hints.',
  'deploy.modes.',
  'deploy.presets.',
  'deploy.presetText.',
  'deploy.restarts.',
  'deploy.route.certificates.',
  'deploy.route.protocols.',
  'editing.tabs.',
  'previews.errors.',
  'previews.fields.',
  'previews.forges.',
  'previews.hints.',
  'secretSources.errors.',
  'secretSources.fields.',
  'secretSources.retire.',
  'secretSources.rotate.',
  'tasks.roleHints.',
  'tasks.roles.',
  'traffic.actions.',
  'traffic.fields.',
  'traffic.promotions.',
  'traffic.strategies.',
  'traffic.strategyHints.',
  'traffic.titles.',
  'traffic.waits.',
];

test('every message is used', () => {
  const all = sources.join('\n');
  const literals = new Set(all.split("'"));
  const namespaces = [...new Set(all.match(/(?<=useTranslations\(')\w+/g))];
  const unused = [...english.keys()].filter((key) => {
    const [area = '', ...rest] = key.split('.');
    if (COMPUTED.some((prefix) => key.startsWith(prefix)) || literals.has(key)) {
      return false;
    }
    const isAreaUsed = namespaces.some((name) => name.startsWith(area));
    return !(isAreaUsed && rest.some((_, at) => literals.has(rest.slice(at).join('.'))));
  });
  expect(unused).toEqual([]);
});

test('the sources contain no hard-coded text', () => {
  const offenders: string[] = [];
  for (const path of FOLDERS.flatMap((folder) => listFiles(join(ROOT, folder)))) {
    if (!path.endsWith('.tsx') || path.includes('.test.')) {
      continue;
    }
    const source = readFileSync(path, 'utf8');
    for (const match of source.matchAll(/>\s*([A-Z][a-z]+(?: [a-z]+)+)[^<{]*</g)) {
      offenders.push(`${path}: ${match[1] ?? ''}`);
    }
    for (const match of source.matchAll(/(?:aria-label|title|placeholder)="([A-Z][^"]*)"/g)) {
      offenders.push(`${path}: ${match[1] ?? ''}`);
    }
  }
  expect(offenders).toEqual([]);
});

test('no placeholder is a string literal', () => {
  const literal = sources.flatMap((source) => source.match(/placeholder(?:=\{?|: )["'`][^"'`]*/g) ?? []);
  expect(literal).toEqual([]);
});
