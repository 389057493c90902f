// Parses and validates the command line of npm run bench.
import { parseArgs } from 'node:util';

import { BENCHMARKS } from './benchmarks.mjs';

const COMMAND = 'npm run bench --';

class UsageError extends Error {}

const isHelp = (word) => word === '--help' || word === '-h';

/** @returns `{ help }` with the text to print, `{ error }` with a message, or `{ entry, values }` to run */
export function parseCommandLine([name, ...args]) {
  if (name === undefined || isHelp(name)) {
    return { help: overview() };
  }
  if (!Object.hasOwn(BENCHMARKS, name)) {
    return { error: `bench: unknown benchmark ${JSON.stringify(name)}\n\n${overview()}` };
  }
  const benchmark = BENCHMARKS[name];
  if (args.some(isHelp)) {
    return { help: usage(name, benchmark) };
  }
  try {
    return { entry: benchmark.entry, values: parseValues(benchmark, args) };
  } catch (error) {
    if (!(error instanceof UsageError)) {
      throw error;
    }
    return { error: `bench ${name}: ${error.message}\nSee "${COMMAND} ${name} --help".` };
  }
}

function parseValues({ options, positionals = {}, variadic = {} }, args) {
  const types = Object.entries(options).map(([name, { parse }]) => [
    name,
    { type: parse ? 'string' : 'boolean' },
  ]);
  const { tokens } = parseArgs({ args, options: Object.fromEntries(types), strict: false, tokens: true });
  const values = Object.fromEntries(
    Object.entries({ ...options, ...positionals, ...variadic }).map(([name, { fallback }]) => [
      name,
      fallback,
    ]),
  );
  for (const token of tokens.filter(({ kind }) => kind === 'option')) {
    values[token.name] = parseOption(options, token);
  }
  const words = tokens.filter(({ kind }) => kind === 'positional').map(({ value }) => value);
  for (const [name, type] of Object.entries(positionals).slice(0, words.length)) {
    values[name] = parseValue(name, type, words.shift());
  }
  for (const [name, type] of words.length === 0 ? [] : Object.entries(variadic)) {
    values[name] = words.splice(0).flatMap((word) => parseValue(name, type, word));
  }
  if (words.length > 0) {
    throw new UsageError(`unexpected argument ${JSON.stringify(words[0])}`);
  }
  return values;
}

function parseOption(options, { name, rawName, value }) {
  if (!Object.hasOwn(options, name)) {
    throw new UsageError(`unknown option ${rawName}`);
  }
  const type = options[name];
  if (type.parse === undefined) {
    if (value !== undefined) {
      throw new UsageError(`${rawName} takes no value`);
    }
    return true;
  }
  if (value === undefined || value.startsWith('--')) {
    throw new UsageError(`${rawName} needs ${type.expected}`);
  }
  return parseValue(rawName, type, value);
}

function parseValue(name, { parse, expected }, word) {
  const value = parse(word);
  if (value === undefined) {
    throw new UsageError(`invalid value ${JSON.stringify(word)} for ${name}: expected ${expected}`);
  }
  return value;
}

function overview() {
  return [
    `Usage: ${COMMAND} <name> [options]`,
    ...section(
      'Benchmarks',
      Object.entries(BENCHMARKS).map(([name, { summary }]) => [name, summary]),
    ),
    '',
    `Run "${COMMAND} <name> --help" for the options of a benchmark.`,
  ].join('\n');
}

function usage(name, { summary, needsRoot = false, options, positionals = {}, variadic = {} }) {
  const words = [
    ...Object.keys(positionals).map((word) => `[${word}]`),
    ...Object.keys(variadic).map((word) => `[${word}...]`),
  ];
  const flags = Object.entries(options).map(([option, type]) => [
    type.placeholder === undefined ? `--${option}` : `--${option} ${type.placeholder}`,
    describe(type),
  ]);
  return [
    ['Usage:', COMMAND, name, '[options]', ...words].join(' '),
    '',
    `${summary}.`,
    ...(needsRoot ? ['Needs root and a build (npm run build).'] : []),
    ...section(
      'Arguments',
      Object.entries({ ...positionals, ...variadic }).map(([word, type]) => [word, describe(type)]),
    ),
    ...section('Options', [...flags, ['-h, --help', 'print this help']]),
  ].join('\n');
}

function describe({ description, fallback, parse }) {
  return parse === undefined || fallback === undefined
    ? description
    : `${description} (default: ${fallback})`;
}

function section(title, rows) {
  const width = Math.max(...rows.map(([left]) => left.length));
  return rows.length === 0
    ? []
    : ['', `${title}:`, ...rows.map(([left, right]) => `  ${left.padEnd(width)}  ${right}`)];
}
