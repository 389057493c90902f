import { posix } from 'node:path';

import { expect, test } from 'vitest';

import { describeUnset, findProject, joinTexts, parseStack, type StackResult } from '@skep/compose';

import { CASES, ROOT, commandOf, recordedResults, type Case } from './cases.ts';

/** Compose's loader accepts these, but Docker or Skep cannot run them. The value is a part of the error. */
const REJECTED: Readonly<Record<string, string>> = {
  'ports: ["80:80", "80:81"]': 'port 80/tcp is already published',
  'volumes: ["data:a"]': 'absolute path',
  'volumes: ["/a:ro"]': 'absolute path',
  'volumes_from: ["container:other"]': 'not a service',
  'security_opt: ["writable-cgroups=true"]': 'unsupported security option',
};

/** Skep accepts these with another result than Compose; docs/stacks.md lists them. The value is a part of the warning. */
const DIFFERENT: Readonly<Record<string, string>> = {
  'command: "a && b"': 'no shell',
  'command: "a; b"': 'no shell',
  'command: "a > b"': 'no shell',
  'extra_hosts: [a]': 'is ignored',
  'env_file "A=${UNSET:?no}"': '$UNSET in A',
  '.env with a required variable': '$UNSET in A',
  'include with a missing env_file': 'was not found',
  'command: "a \'b"': '',
  'env_file "A=${SET"': '',
  'COMPOSE_PROJECT_NAME in .env': '',
  label_file: '',
};

function read(input: Case): { result: StackResult; messages: string } {
  const command = commandOf(input, ROOT);
  const find = (path: string): string | undefined =>
    input.files[posix.relative(ROOT, posix.resolve(command.cwd, path))];
  const readText = (path: string): string => find(path) ?? '';
  const project = findProject({
    ...input,
    ...command,
    name: 'shop',
    readText,
    isFile: (path) => find(path) !== undefined,
  });
  const files = Object.entries(input.files).map(
    ([path, text]) => [posix.relative(project.folder, `${ROOT}/${path}`), Buffer.from(text)] as const,
  );
  const text = joinTexts(project.files.map((name) => ({ name, text: readText(name) })));
  const result = parseStack({
    name: 'shop',
    text,
    variables: project.variables,
    files: Object.fromEntries(files),
  });
  const unset = [...project.envFiles].map(([name, file]) => describeUnset(name, file.unset));
  return { result, messages: [...unset, ...result.diagnostics.map(({ message }) => message)].join('\n') };
}

/** Compose prints absolute paths, and Skep derives these from relative ones. */
const DERIVED = new Set(['createMountpoint', 'skep.data-directories', 'skep.data-sources']);
const UNORDERED = new Set(['env', 'hosts', 'ulimits', 'services']);

/** Removes differences of spelling: zero values, which Compose does not print, order, and redundant slashes. */
function normalize(value: unknown, key = ''): unknown {
  if (Array.isArray(value)) {
    const items = value.map((item: unknown) => (typeof item === 'string' ? item : normalize(item)));
    return items.length === 0
      ? undefined
      : UNORDERED.has(key)
        ? items
            .map((item) => JSON.stringify(item))
            .sort()
            .map((item): unknown => JSON.parse(item))
        : items;
  }
  if (typeof value === 'object' && value !== null) {
    const entries = Object.entries(value)
      .map(([name, inner]) => [name, normalize(inner, name)] as const)
      .filter(([name, inner]) => inner !== undefined && !DERIVED.has(name));
    return entries.length === 0 ? undefined : Object.fromEntries(entries);
  }
  if (key === 'target' || key === 'name') {
    return posix.resolve('/run/secrets', String(value));
  }
  return value === '' || value === 0 || value === false ? undefined : value;
}

function meaningOf(result: StackResult): unknown {
  if (!result.ok) {
    return result.diagnostics;
  }
  const { services, networks } = result.stack;
  const used = new Set(services.flatMap(({ task }) => (task.networks ?? []).map(({ target }) => target)));
  return normalize({
    services,
    networks: Object.fromEntries(
      networks.filter(({ spec }) => used.has(spec.name)).map((one) => [one.key, one]),
    ),
  });
}

const results = recordedResults();
const cases = [...CASES].map(([name, input]) => ({ ...results.get(name), name, input }));
const compared = cases.filter(({ name }) => !(name in REJECTED) && !(name in DIFFERENT));

test('every case has a recorded result', () => {
  expect([...results.keys()]).toEqual([...CASES.keys()]);
});

test.each(compared.filter(({ config }) => config !== undefined))(
  "$name is equivalent to Compose's expansion",
  ({ input, config, unset = [] }) => {
    const { result, messages } = read(input);
    expect(result.ok, messages).toBe(true);
    expect(meaningOf(result)).toEqual(
      meaningOf(
        parseStack({ name: 'shop', text: JSON.stringify(config), variables: { COMPOSE_PROFILES: '*' } }),
      ),
    );
    expect(unset.filter((name) => !messages.includes(name))).toEqual([]);
  },
);

test.each(compared.filter(({ config }) => config === undefined))(
  '$name is rejected with one error',
  ({ input }) => {
    expect(read(input).result.diagnostics.filter(({ severity }) => severity === 'error')).toHaveLength(1);
  },
);

test.each(cases.filter((one) => !compared.includes(one)))(
  '$name is a known difference',
  ({ name, input }) => {
    const { result, messages } = read(input);
    expect(result.ok).toBe(name in DIFFERENT);
    expect(messages).toContain(REJECTED[name] ?? DIFFERENT[name]);
  },
);
