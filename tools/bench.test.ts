import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, onTestFinished, test } from 'vitest';

interface Benchmark {
  readonly entry: string;
  readonly options: Readonly<Record<string, { readonly placeholder?: string }>>;
  readonly positionals?: object;
  readonly variadic?: object;
}

// Plain JavaScript without types: it runs before anything is installed.
const { BENCHMARKS } = (await import(new URL('bench/benchmarks.mjs', import.meta.url).href)) as {
  readonly BENCHMARKS: Readonly<Record<string, Benchmark>>;
};
const { parseCommandLine } = (await import(new URL('bench/command-line.mjs', import.meta.url).href)) as {
  readonly parseCommandLine: (args: readonly string[]) => { help?: string; error?: string; values?: object };
};

describe.each(Object.entries(BENCHMARKS))('%s', (name, { entry, options, positionals, variadic }) => {
  test.each(['--help', '-h'])('%s prints the usage and every option', (flag) => {
    const { help, ...rest } = parseCommandLine([name, '--json', flag]);
    expect(rest).toEqual({});
    expect(help).toContain(`Usage: npm run bench -- ${name} [options]`);
    for (const option of Object.keys(options)) {
      expect(help).toContain(`  --${option} `);
    }
  });

  test('rejects an unknown option, an unknown argument and a missing or empty value', () => {
    expect(parseCommandLine([name, '--nope']).error).toContain('unknown option --nope');
    expect(parseCommandLine([name, 'nope']).error).toContain('"nope"');
    for (const [option] of Object.entries(options).filter(([, type]) => type.placeholder !== undefined)) {
      expect(parseCommandLine([name, `--${option}`, '--json']).error).toContain(`--${option} needs `);
      expect(parseCommandLine([name, `--${option}=`]).error).toContain(`invalid value "" for --${option}`);
    }
  });

  test('the entry file declares the same options', () => {
    const source = readFileSync(join(import.meta.dirname, '..', entry), 'utf8');
    const [, fields = ''] = /benchOptions\(\) as \{([^}]*)\}/.exec(source) ?? [];
    const declared = [...fields.matchAll(/readonly '?([\w-]+)'?\??:/g)].map(([, field = '']) => field);
    expect(declared.toSorted()).toEqual(Object.keys({ ...options, ...positionals, ...variadic }).toSorted());
  });
});

test.each([
  ['engine --scale 11', 'expected an integer from 1 to 10'],
  ['engine --folder /no/such/folder', 'expected an existing directory'],
  ['raft --rounds 1.5', 'expected an integer of at least 1'],
  ['raft --only docker', 'expected one of skep, etcd'],
  ['agents --scale -1', 'expected a number above 0 and at most 10'],
  ['network --seconds many', 'expected a number above 0'],
  ['network --only wire,nope', 'expected one or more of wire, latency, names, changes'],
  ['images --json=yes', '--json takes no value'],
  ['store 1 2', 'unexpected argument "2"'],
  ['all raft all', 'invalid value "all"'],
  ['constructor', 'unknown benchmark "constructor"'],
])('%s is a usage error', (line, message) => {
  expect(parseCommandLine(line.split(' ')).error).toContain(message);
});

test.each([
  ['network --only wire --seconds=0.5', { json: false, only: ['wire'], rounds: 7, seconds: 0.5, scale: 1 }],
  ['scheduler 10 --json 200', { json: true, nodes: 10, tasks: 200, replicas: 1000 }],
  ['all store raft', { json: false, names: ['store', 'raft'] }],
])('%s yields typed values and defaults', (line, values) => {
  expect(parseCommandLine(line.split(' ')).values).toEqual(values);
});

test('help exits with 0 and a usage error with 2, without npm packages or a build', () => {
  const clone = mkdtempSync(join(tmpdir(), 'skep-bench-help-'));
  onTestFinished(() => rmSync(clone, { recursive: true }));
  for (const name of readdirSync(import.meta.dirname).filter((one) => /^bench$|\.mjs$/.test(one))) {
    cpSync(join(import.meta.dirname, name), join(clone, 'tools', name), { recursive: true });
  }
  const bench = (...args: readonly string[]): object =>
    spawnSync(process.execPath, [join(clone, 'tools/bench.mjs'), ...args], { encoding: 'utf8' });
  expect(bench('all', '--help')).toMatchObject({
    status: 0,
    stdout: parseCommandLine(['all', '-h']).help?.concat('\n'),
    stderr: '',
  });
  expect(bench('raft', '--nope')).toMatchObject({
    status: 2,
    stdout: '',
    stderr: 'bench raft: unknown option --nope\nSee "npm run bench -- raft --help".\n',
  });
});
