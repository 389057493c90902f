import { describe, expect, test } from 'vitest';

import type { ServiceSpec } from '@skep/model';

import { parseStack, type StackSpecs } from '../parse-stack.ts';
import { editCompose, type EditedCompose } from './edit-compose.ts';

type Change = (spec: ServiceSpec) => ServiceSpec;
type Variables = Readonly<Record<string, string>>;

function parse(text: string, variables: Variables = {}): StackSpecs {
  const result = parseStack({ name: 'shop', text, variables });
  if (!result.ok) {
    throw new Error(`${result.diagnostics.map(({ message }) => message).join('; ')}\n${text}`);
  }
  return result.stack;
}

const essentials = ({ name, labels, mode, task: { container, resources } }: ServiceSpec): unknown => ({
  name,
  labels,
  mode,
  env: container.env?.toSorted() ?? [],
  secrets: container.secrets ?? [],
  limits: resources?.limits ?? {},
});

/** Edits `web`, and checks with the parser that it has the new spec and that no other service changed. */
function edit(source: string, change: Change, variables: Variables = {}): EditedCompose {
  const { services } = parse(source, variables);
  const expected = services.map((spec) => (spec.name === 'shop_web' ? change(spec) : spec));
  const changes = services.flatMap((before, at) =>
    before === expected[at] ? [] : { before, after: expected[at] as ServiceSpec },
  );
  const edited = editCompose({ stack: 'shop', source, changes });
  const actual = parse(edited.source, { ...variables, ...edited.variables }).services;
  expect(actual.map(essentials), edited.source).toEqual(expected.map(essentials));
  expect(edited.unmatched).toEqual([]);
  return edited;
}

const container =
  (part: (old: ServiceSpec['task']['container']) => object): Change =>
  (spec) => ({
    ...spec,
    task: { ...spec.task, container: { ...spec.task.container, ...part(spec.task.container) } },
  });

const env = (name: string, value?: string): Change =>
  container((old) => ({
    env: [
      ...(old.env ?? []).filter((each) => !each.startsWith(`${name}=`)),
      ...(value === undefined ? [] : [`${name}=${value}`]),
    ],
  }));

const labels =
  (changes: Readonly<Record<string, string | undefined>>): Change =>
  (spec) => ({ ...spec, labels: JSON.parse(JSON.stringify({ ...spec.labels, ...changes })) as Variables });

const replicas: Change = (spec) => ({ ...spec, mode: { type: 'replicated', replicas: 4 } });

const web = (lines: string): string => `services:\n  web:\n    image: web\n${lines}`;

const LAYOUTS: Readonly<Record<string, string>> = {
  mapping: web(
    '    environment:\n      A: 1\n      B: |\n        two\n        lines\n\n    # next\n    user: app\n',
  ),
  list: web('    environment:\n    - A=1\n    - B=2'),
  'flow list': web('    environment: [A=1,\n      B=2] # both\n'),
  'flow service': 'services:\n  web: {image: web, environment: {A: 1, B: 2}}\n',
  json: '{"services": {"web": {"image": "web", "environment": {"A": "1"}}}}',
  'only variable': web('    environment:\n      A: 1\n  db:\n    image: db\n'),
  alias: `x-env: &env\n  A: 1\n  B: 010\n${web('    environment: *env\n  db:\n    image: db\n    environment: *env\n')}`,
  'list alias': `x-env: &env [A=1, B=2]\n${web('    environment: *env\n  db:\n    image: db\n    environment: *env\n')}`,
  'merged variables': `x-env: &env\n  A: 1\n  B: 010\n${web('    environment:\n      <<: *env\n      C: 3\n')}`,
  'merged service': `x-app: &app\n  environment: {A: 1}\n  deploy: {replicas: 2}\n${web('    <<: *app\n  db:\n    <<: *app\n    image: db\n')}`,
  'own anchor': web('    environment: &env\n      A: 1\n  db:\n    image: db\n    environment: *env\n'),
  'anchored value': web(
    '    environment:\n      A: &one 1\n      B: *one\n  db:\n    image: db\n    environment: {C: *one}\n',
  ),
  'anchored service':
    'services:\n  web: &web\n    image: web\n    environment: [A=1]\n  db:\n    <<: *web\n  cache: *web\n',
  'override file': `${web('    environment: [A=0, B=2]\n')}\n---\n${web('    environment:\n      A: 1\n')}`,
  'replaced section': `${web('    environment: [B=2]\n')}---\n${web('    environment: !override\n      A: 1\n')}`,
};

describe.each(Object.entries(LAYOUTS))('%s', (_, source) => {
  test.each<[string, Change]>([
    ['changes a variable', env('A', 'a $b: "c" #d\ne')],
    ['adds a variable', env('NEW', 'no')],
    ['removes a variable', env('A')],
    ['scales', replicas],
    ['adds a domain', labels({ 'skep.domain': 'a.test', 'skep.domain.port': '80' })],
  ])('%s', (__, change) => {
    expect(edit(source, change).source).not.toBe(source);
  });
});

test('rewrites only the lines that change', () => {
  const source = `# The shop\nservices:\n    web:\n        image:   'web'   # pinned\n        ports: [ "80:80" ]\n        environment:\n            # verbose\n            - A=1  # why\n            - B=2\n\n        # sizing\n        scale: 2 # peak\n`;
  const { source: edited } = edit(source, (spec) => replicas(env('C', '3')(env('A', '5')(spec))));
  expect(edited).toBe(
    source
      .replace('A=1', 'A=5')
      .replace('- B=2\n', '- B=2\n            - C=3\n')
      .replace('scale: 2', 'scale: 4'),
  );
});

test.each(['', '010', 'true', 'null', '1e3', ' a ', 'a:', '*a', "it's", '${A}', '$$', 'é\t\u2028'])(
  'keeps the value %j',
  (value) => {
    for (const source of [web(''), web('    environment: [A=1]\n')]) {
      expect(edit(source, env('A', value)).variables).toEqual({});
    }
  },
);

describe('interpolation', () => {
  test.each(['{A: "${PW}"}', '["A=${PW:-x}"]', '{A: $PW}'])('sets the variable of %s', (text) => {
    const source = web(`    environment: ${text}\n`);
    expect(edit(source, env('A', 'n$w'), { PW: 'old' })).toMatchObject({ source, variables: { PW: 'n$w' } });
  });

  test('sets the variable of a name without a value', () => {
    expect(edit(web('    environment: [A]\n'), env('A', '2'), { A: '1' }).variables).toEqual({ A: '2' });
  });

  test.each(['{A: $PW, B: $PW}', '{A: $PW, PW: }', '{A: a$PW}'])('writes the value for %s', (text) => {
    expect(edit(web(`    environment: ${text}\n`), env('A', 'new'), { PW: 'old' }).variables).toEqual({});
  });
});

describe('settings', () => {
  test.each([
    '    x-skep:\n      domain: a.test\n',
    '    x-skep:\n      domain: [a.test]\n',
    '    x-skep: {domain: {hosts: a.test}}\n',
    '    deploy:\n      labels: [skep.domain=a.test]\n',
  ])('changes and removes the domain of %j', (text) => {
    const { source } = edit(
      web(text),
      labels({ 'skep.domain': 'b.test', 'skep.domain.port': '81', 'skep.domain-2': 'c.test' }),
    );
    expect(source.includes('x-skep')).toBe(text.includes('x-skep'));
    const none = labels({
      'skep.domain': undefined,
      'skep.domain.port': undefined,
      'skep.domain-2': undefined,
    });
    expect(edit(source, none).source).toBe(web(''));
  });

  test('changes a limit where the file sets it', () => {
    const limit: Change = (spec) => ({
      ...spec,
      task: { ...spec.task, resources: { limits: { memoryBytes: 2 ** 30, nanoCpus: 5e8 } } },
    });
    expect(edit(web('    mem_limit: 64m\n'), limit).source).toBe(
      web('    mem_limit: 1G\n    deploy:\n      resources:\n        limits:\n          cpus: "0.5"\n'),
    );
  });
});

describe('secrets', () => {
  const source = `${web('    secrets: [key]\n')}secrets:\n  key:\n    content: old\n`;
  const attach = (secretName: string, name: string): Change =>
    container(() => ({
      secrets: [{ secretId: '', secretName, file: { name, uid: '5', gid: '0', mode: 0o440 } }],
    }));

  test.each([
    ['shop_key', 'env:KEY'],
    ['shop_key', 'key'],
    ['other', 'other'],
    ['key', 'key'],
  ])('attaches %s as %s', (name, target) => {
    expect(edit(source, attach(name, target)).source.includes('external')).toBe(name !== 'shop_key');
  });

  test.each(['content: <unchanged>', 'file: ./key', 'environment: KEY', 'content: ${KEY}'])(
    'replaces the value of %s',
    (text) => {
      const secrets = new Map([
        ['shop_key', 'n$w\n'],
        ['other', 'x'],
      ]);
      const edited = editCompose({
        stack: 'shop',
        source: source.replace('content: old', () => text),
        changes: [],
        secrets,
      });
      const stack = parse(edited.source, edited.variables);
      expect(new TextDecoder().decode(stack.secrets[0]?.data)).toBe('n$w\n');
      expect(JSON.stringify(stack.stored)).not.toContain('n$');
      expect(edited.externalSecrets).toEqual(['other']);
    },
  );
});

test('reports the changes that the file does not express', () => {
  const source = web('    environment: {A: 1}\n');
  const [spec] = parse(source).services as [ServiceSpec];
  const other = { ...spec, name: 'shop_other' };
  for (const change of [
    { before: env('DRIFT', '1')(spec), after: env('A', '2')(spec) },
    { before: env('A', 'drift')(spec), after: spec },
    { before: other, after: replicas(other) },
  ]) {
    expect(editCompose({ stack: 'shop', source, changes: [change] }).unmatched).toEqual([change.after.name]);
  }
});
