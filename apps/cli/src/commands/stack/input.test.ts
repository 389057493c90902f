import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { readInput } from './input.ts';
import { printDeferred, renderPlan } from './plan.ts';

let folder = '';
let stderr = '';
const at = (name: string): string => join(folder, name);
const write = (files: Record<string, string | Uint8Array>): void => {
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(at(name), content);
  }
};
const text = (base64: string | undefined): string => Buffer.from(base64 ?? '', 'base64').toString();

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'skep-stack-'));
  stderr = '';
  vi.spyOn(process.stderr, 'write').mockImplementation((chunk) => {
    stderr += String(chunk);
    return true;
  });
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

describe('readInput', () => {
  test('sends the referenced files and the used variables', () => {
    write({
      'c.yaml':
        'include: [more.yaml]\nservices: {web: {image: "web:${TAG}", env_file: [./a b.env]}}\nconfigs: {c: {file: "${DIR:-.}/two words.txt"}}\n',
      'more.yaml': 'services: {db: {image: db}}\n',
      'a b.env': 'A=1\n',
      'two words.txt': 'text',
    });
    vi.stubEnv('TAG', '2');
    vi.stubEnv('MORE', 'not used');
    const { variables, files } = readInput('shop', { composeFile: [at('c.yaml')] });
    expect(variables).toEqual({ TAG: '2', SKEP_COMPOSE_FILES: 'c.yaml' });
    expect(Object.fromEntries(Object.entries(files).map(([path, data]) => [path, text(data)]))).toEqual({
      './a b.env': 'A=1\n',
      './two words.txt': 'text',
      'more.yaml': 'services: {db: {image: db}}\n',
    });
  });

  test('sends mounted configuration files, but no data', () => {
    for (const name of ['conf.d/more', 'data']) {
      mkdirSync(at(name), { recursive: true });
    }
    write({
      'c.yaml': `services:\n  web:\n    image: web\n    volumes:\n${[
        './conf.d:/etc/conf.d:ro',
        './site.conf:/site.conf',
        './acme.json:/acme.json',
        './app.db:/app.db',
        './data:/data',
        './none:/none:ro',
      ]
        .map((line) => `      - ${line}\n`)
        .join('')}`,
      'conf.d/a.conf': 'a',
      'conf.d/more/b.sh': 'b',
      'site.conf': 'site',
      'app.db': new Uint8Array([0, 1]),
      'data/rows': 'PLANTED',
      'acme.json': 'PLANTED',
    });
    chmodSync(at('acme.json'), 0o600);
    chmodSync(at('conf.d/more/b.sh'), 0o755);
    symlinkSync('a.conf', at('conf.d/inside'));
    symlinkSync('..', at('conf.d/more/round'));
    symlinkSync('../data/rows', at('conf.d/outside'));
    symlinkSync('nowhere', at('conf.d/broken'));
    const { warnings, files } = readInput('shop', { composeFile: [at('c.yaml')] });
    const sent = Object.entries(files).filter(([path]) => !path.endsWith('/'));
    expect(Object.fromEntries(sent.map(([path, data]) => [path, text(data)]))).toEqual({
      'conf.d/a.conf': 'a',
      'conf.d/inside': 'a',
      'conf.d/more/b.sh': 'b',
      'site.conf': 'site',
    });
    expect(text(files['conf.d/'])).toContain(`"path":"more/b.sh","size":1,"mode":${String(0o755)}`);
    printDeferred(warnings);
    expect(stderr).toMatch(/these host paths pin their services .*: \S+ \(web\), /);
  });

  test('flags override the environment, which overrides .env', () => {
    write({
      'c.yaml': 'services: {web: {image: "web:${A}-${B}-${C}-${D}"}}\n',
      '.env': 'A=file\nB=file\nC="file"  # remark\nD=${C}2\n',
    });
    vi.stubEnv('A', 'outside');
    vi.stubEnv('B', 'outside');
    const { variables } = readInput('shop', { composeFile: [at('c.yaml')], env: ['A=command'] });
    expect(variables).toEqual({
      A: 'command',
      B: 'outside',
      C: 'file',
      D: 'file2',
      SKEP_COMPOSE_FILES: 'c.yaml',
    });
  });

  test('prints a warning once when the manager returns it too', () => {
    write({
      'c.yaml': 'include: [more.yaml]\nservices: {web: {image: web, storage_opt: {size: 1G}}}\n',
      'more.yaml': 'services: {db: {image: db, storage_opt: {size: 1G}}}\n',
    });
    const { warnings } = readInput('shop', { composeFile: [at('c.yaml')] });
    printDeferred(warnings);
    expect(stderr.match(/warning: /g)).toHaveLength(1);
    expect(stderr).toContain('(also in web)');
    const managerWarnings = [...warnings, { path: 'services.web', message: 'port 80 is free on no node' }];
    const plan = renderPlan(
      {
        planId: 'p',
        baseRev: 1,
        actions: [],
        blockers: [],
        impact: { tasksStarted: 0, tasksRestarted: 0, tasksStopped: 0 },
        warnings: managerWarnings.map((warning) => ({ ...warning, code: 'compose' })),
      },
      warnings,
    );
    expect(plan).toBe('nothing to change\nwarning: port 80 is free on no node');
  });

  test('merges several files, and a diagnostic names its own file', () => {
    write({
      'a.yaml': 'services:\n  web:\n    image: web\n',
      'b.yaml': '# two\nservices:\n  web:\n    storage_opt: { size: 1g }\n    colour: red\n',
    });
    const composeFile = [at('a.yaml'), at('b.yaml')];
    expect(() => readInput('shop', { composeFile })).toThrow(
      `${at('b.yaml')}:5:5: error: services.web.colour: unknown key colour`,
    );
    expect(stderr).toContain(`${at('b.yaml')}:4:5: warning: services.web.storage_opt: `);
  });

  test('reads a UTF-16 file', () => {
    const bytes = Buffer.from('\uFEFFservices: {web: {image: web, labels: {a: "é"}}}\n', 'utf16le');
    write({ 'c.yaml': bytes });
    expect(readInput('shop', { composeFile: [at('c.yaml')] }).source).toContain('é');
  });
});

test.each(['', ', env_file: .env'])(
  'a value in .env that an unset variable changes gets one warning (%s)',
  (extra) => {
    write({
      'c.yaml': `services: {web: {image: web, user: $PASSWORD${extra}}}`,
      '.env': '\nPASSWORD=Xy7$kq2Lm\n',
    });
    readInput('shop', { composeFile: [at('c.yaml')] });
    expect(stderr.match(/single quotes.*\$kq2Lm in PASSWORD \(.*\.env:2\)/g)).toHaveLength(1);
  },
);

test('a blocked plan shows the blocker with its line, and not "nothing to change"', () => {
  const impact = { tasksStarted: 0, tasksRestarted: 0, tasksStopped: 0 };
  const blockers = [{ path: '', code: 'not_found', message: 'no network', line: 3 }];
  const texts = ['a.yml', 'b.yml'].map((name) => ({ name, text: 'services:' }));
  expect(
    renderPlan({ planId: 'p', baseRev: 1, actions: [], warnings: [], blockers, impact }, [], texts),
  ).toBe('blocked: no network (b.yml:1)');
});

test('a plan prints one line for services with the same problem', () => {
  const problems = ['a: no node', 'b: no port', 'c: no node'].map((message) => ({
    path: '',
    code: 'x',
    message,
  }));
  const impact = { tasksStarted: 0, tasksRestarted: 0, tasksStopped: 0 };
  expect(
    renderPlan({ planId: 'p', baseRev: 1, actions: [], warnings: problems, blockers: problems, impact }),
  ).toBe('warning: a, c: no node\nwarning: b: no port\nblocked: a, c: no node\nblocked: b: no port');
});
