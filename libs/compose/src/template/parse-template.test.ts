import { expect, test } from 'vitest';

import { parseTemplate } from './parse-template.ts';

const service = (lines = ''): string => `services:\n  web:\n    image: web:1\n${lines}`;

test('a plain Compose file is a template, and its variables are the parameters', () => {
  const source = `services:
  web:
    image: web:\${TAG:-1.2}
    ports: ["\${PORT:?}:80"]
    volumes: ["$DIRECTORY:/data"]
    restart: $POLICY
    environment:
      - PRICE=\${PRICE:-$$5} $$NOT_A_VARIABLE $COMPOSE_PROJECT_NAME
      - LEVEL=\${LEVEL:-a} \${LEVEL:-b}
      - URL=\${URL:-http://web:$PORT}
      - DEBUG
    secrets: [key]
secrets:
  key:
    environment: KEY
`;
  const parameter = (name: string, rest = {}) => ({
    name,
    kind: 'text',
    ask: { en: name, fr: name },
    ...rest,
  });
  const { template } = parseTemplate('team/shop', source.replaceAll('\n', '\r\n')) as {
    template: { questions: { name: string }[] };
  };
  expect(template).toMatchObject({ name: 'team/shop', title: 'shop', category: 'other', source });
  expect(template.questions.toSorted((a, b) => a.name.localeCompare(b.name))).toEqual([
    parameter('DEBUG', { isOptional: true }),
    parameter('DIRECTORY'),
    parameter('KEY', { kind: 'password' }),
    parameter('LEVEL', { isOptional: true }),
    parameter('POLICY'),
    parameter('PORT'),
    parameter('PRICE', { isOptional: true, fallback: '$5' }),
    parameter('TAG', { isOptional: true, fallback: '1.2' }),
    parameter('URL', { isOptional: true }),
  ]);
});

test('a secret that the user enters is marked as sensitive', () => {
  const block = 'x-template: {parameters: [{name: KEY, kind: text}]}\nsecrets: {key: {environment: KEY}}\n';
  expect(parseTemplate('team/shop', block + service('    secrets: [key]\n'))).toMatchObject({
    template: { questions: [{ name: 'KEY', kind: 'text', isSensitive: true }] },
  });
});

test('x-template describes the template and orders its parameters', () => {
  const block = `x-template:
  title: "Shop\\e[2J"
  description: {fr: "Une\\nboutique"}
  category: web
  version: 1.10
  keywords: [tea]
  homepage: https://shop.example/docs
  parameters:
    - {name: PORT, kind: port, label: {en: Web port, fr: Port web}, default: 8080}
    - {name: NOTE, label: Note, default: ''}
`;
  expect(parseTemplate('team/shop', block + service('    command: $A $NOTE $PORT\n'))).toMatchObject({
    template: {
      title: 'Shop [2J',
      about: { en: 'Une boutique', fr: 'Une boutique' },
      category: 'web',
      version: '1.10',
      keywords: ['tea'],
      homepage: 'https://shop.example/docs',
      questions: [
        { name: 'PORT', kind: 'port', ask: { en: 'Web port', fr: 'Port web' }, fallback: '8080' },
        { name: 'NOTE', ask: { en: 'Note', fr: 'Note' }, isOptional: true },
        { name: 'A' },
      ],
    },
  });
});

const withBlock = (block: string): string => `x-template: ${block}\n${service('    command: $A\n')}`;

test.each([
  ['', 'it has no services'],
  ['services: [', 'line 1: '],
  [service('    prots: [80]\n'), 'line 4: services.web.prots: unknown key prots; did you mean ports?'],
  [service('    command: $A\n    prots: [80]\n'), 'unknown key prots'],
  [service('    build: .\n'), 'line 4: services.web.build: a template cannot build images'],
  [service('    env_file: app.env\n'), 'a single file and cannot read "app.env"'],
  [service('    volumes: [./a.conf:/a.conf:ro]\n'), 'cannot mount a relative path'],
  [service('    configs: [a]\nconfigs: {a: {file: ./a.conf}}\n'), 'a single file and cannot read'],
  [service('    volumes: [./data:/data:rw]\n'), 'cannot mount a relative path'],
  ['include: [other.yaml]\n', 'a single file and cannot read "other.yaml"'],
  [withBlock('{titel: A}'), 'line 1: x-template.titel: unknown key titel; did you mean title?'],
  [withBlock('{category: games}'), '"games" is not one of database, storage'],
  [withBlock('{homepage: "ftp://a.example"}'), 'is not an http:// or https:// URL'],
  [withBlock(`{title: ${'a'.repeat(101)}}`), 'at most 100 characters'],
  [withBlock('{parameters: [{kind: port}]}'), 'name is required'],
  [withBlock('{parameters: [{name: B}]}'), 'does not use the variable B'],
  [withBlock('{parameters: [{name: A}, {name: A}]}'), 'A is declared twice'],
  [withBlock('{parameters: [{name: A, kind: password, default: a}]}'), 'remove default'],
  [
    service(`    command: ${Array.from({ length: 101 }, (_, n) => `$V${String(n)}`).join(' ')}`),
    'at most 100',
  ],
])('reports the problem of invalid file %#', (source, message) => {
  expect(parseTemplate('team/a', source)).toEqual({ problem: expect.stringContaining(message) as unknown });
});

test('an optional env_file is no problem', () => {
  const source = service('    env_file: [{path: app.env, required: false}]\n');
  expect(parseTemplate('team/a', source)).toHaveProperty('template');
});
