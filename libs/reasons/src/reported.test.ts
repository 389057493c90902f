import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import ts from 'typescript';
import { describe, expect, test } from 'vitest';

import { VARIANTS, explainReason } from './explain.ts';
import { LANGUAGES } from './languages.ts';
import { fill, placeholdersOf } from './texts.ts';

/** Extracts reason codes from the manager and agent sources, so that a code or parameter without a message fails. */
const ROOT = join(import.meta.dirname, '../../..');
const REASON_CODE = /^(?:sched|image|start|run|node|engine|volume)\.[a-z\d]+$|^sched\.atMostOnce$/;

interface Report {
  readonly code: string;
  /** The names of its parameters, if they appear next to the code. */
  readonly params: readonly string[];
  readonly where: string;
}

function nameOf(property: ts.ObjectLiteralElementLike): string {
  return property.name !== undefined && (ts.isIdentifier(property.name) || ts.isStringLiteral(property.name))
    ? property.name.text
    : '';
}

function valueOf(object: ts.ObjectLiteralExpression, name: string): ts.Expression | undefined {
  const found = object.properties.find((property) => nameOf(property) === name);
  return found === undefined
    ? undefined
    : ts.isPropertyAssignment(found)
      ? found.initializer
      : ts.isShorthandPropertyAssignment(found)
        ? found.name
        : undefined;
}

/** Returns the keys of an object literal, or of the constant with that name in the same file. */
function keysOf(value: ts.Expression | undefined, file: ts.SourceFile): string[] {
  if (value === undefined) {
    return [];
  }
  if (ts.isObjectLiteralExpression(value)) {
    return value.properties.map(nameOf).filter((name) => name !== '');
  }
  let keys: string[] = [];
  const visit = (node: ts.Node): void => {
    if (
      ts.isIdentifier(value) &&
      ts.isVariableDeclaration(node) &&
      ts.isIdentifier(node.name) &&
      node.name.text === value.text &&
      node.initializer !== undefined &&
      ts.isObjectLiteralExpression(node.initializer)
    ) {
      keys = keysOf(node.initializer, file);
    }
    ts.forEachChild(node, visit);
  };
  visit(file);
  return keys;
}

function reportsIn(path: string): Report[] {
  const file = ts.createSourceFile(path, readFileSync(join(ROOT, path), 'utf8'), ts.ScriptTarget.Latest);
  const found: Report[] = [];
  // A code that is chosen in one function and sent in another gets the parameters of the sender.
  let sentLater: string[] = [];
  const add = (code: ts.Expression | undefined, params: ts.Expression | undefined): void => {
    if (code === undefined) {
      return;
    }
    if (ts.isStringLiteral(code) && REASON_CODE.test(code.text)) {
      found.push({ code: code.text, params: keysOf(params, file), where: path });
    } else if (ts.isIdentifier(code) && code.text === 'reason') {
      sentLater = keysOf(params, file);
    }
  };
  const visit = (node: ts.Node): void => {
    if (ts.isObjectLiteralExpression(node)) {
      add(valueOf(node, 'code') ?? valueOf(node, 'reason'), valueOf(node, 'params'));
    } else if (ts.isCallExpression(node) && node.expression.getText(file) === 'reason') {
      add(node.arguments[0], node.arguments[1]);
    }
    ts.forEachChild(node, visit);
  };
  visit(file);
  return found.map((report) => (report.params.length === 0 ? { ...report, params: sentLater } : report));
}

/** `wait-reasons.ts` builds its codes from a prefix and a name. */
function volumeWaits(): Report[] {
  const where = 'libs/orchestrator/src/storage/copies/wait-reasons.ts';
  const names = readFileSync(join(ROOT, where), 'utf8').matchAll(/'(volume[A-Z]\w+)'/g);
  const problems: Readonly<Record<string, string>> = LANGUAGES.en.problems;
  return [...names].map(([, name = '']) => {
    const code = `sched.${name}`;
    return { code, params: placeholdersOf(problems[code] ?? ''), where };
  });
}

/** The allocators put their codes into errors, from which `allocate.ts` builds the reason. */
function allocationWaits(): Report[] {
  return ['allocate', 'vip', 'ports'].flatMap((name) => {
    const where = `libs/orchestrator/src/placement/allocator/${name}.ts`;
    const codes = readFileSync(join(ROOT, where), 'utf8').match(/sched\.\w+/g) ?? [];
    return codes.map((code) => ({ code, params: code === 'sched.portRange' ? [] : ['net'], where }));
  });
}

/** The reason code of a node's condition is `node.<kind>`. */
function conditionKinds(): string[] {
  return sources.flatMap((path) => {
    const raised = /(?:conditions\??\.set|setCondition)\('(\w+)'|kind: '(\w+)', params/g;
    const found = readFileSync(join(ROOT, path), 'utf8').matchAll(raised);
    return [...found].map(([, ofAgent, ofLeader]) => `node.${ofAgent ?? ofLeader ?? ''}`);
  });
}

const sources = globSync(['libs/{orchestrator,controlplane}/src/**/*.ts', 'agent/src/**/*.ts'], {
  cwd: ROOT,
}).filter((path) => !/\.i?test\.ts$|\/(?:testing|bench)\//.test(path));
const reports = sources.flatMap(reportsIn).concat(volumeWaits(), allocationWaits());

const checkSources = globSync('{libs/health/src,apps/cli/src/commands/doctor}/**/*.ts', { cwd: ROOT })
  .filter((path) => !path.endsWith('.test.ts'))
  .map((path) => readFileSync(join(ROOT, path), 'utf8'))
  .join();

/** Whether a check has the code, as a literal or as a template with its prefix. */
const isChecked = (code: string): boolean =>
  checkSources.includes(`'${code}'`) || checkSources.includes(`\`${code.replace(/\..*/, '.$')}{`);

/** The parameters that every task has. See `taskReason`. */
const COMMON_PARAMS = { self: 'web', ref: 'web:1', node: 'worker-1' };

test('finds the reason codes in the sources', () => {
  const codes = new Set(reports.map(({ code }) => code));
  expect(codes).toContain('run.hook');
  expect(codes).toContain('sched.resources');
  expect(codes).toContain('start.command');
  expect(codes).toContain('sched.volumeNodeDown');
  expect(reports.find(({ code }) => code === 'run.crashloop')?.params).toEqual(['n', 't', 'd']);
});

describe.each(Object.entries(LANGUAGES))('in %s', (_language, texts) => {
  const problems: Readonly<Record<string, string>> = texts.problems;
  const messagesOf = (code: string): string[] =>
    (VARIANTS[code] ?? [code]).flatMap((key) => problems[key] ?? []);

  test.each(reports)('$code in $where has a message that uses $params', ({ code, params }) => {
    const messages = messagesOf(code);
    const values = { ...COMMON_PARAMS, ...Object.fromEntries(params.map((name) => [name, `a ${name}`])) };
    expect(messages.some((message) => fill(message, values) !== undefined)).toBe(true);
    const used = new Set([...messages.flatMap(placeholdersOf), 'command']);
    expect(params.filter((name) => !used.has(name))).toEqual([]);
    const why = explainReason({ code, params: values }, { texts, time: String });
    expect(why.headline + why.next + (why.command ?? '')).not.toMatch(/[{}]/);
  });

  test('has no message for a code that is never reported', () => {
    const reported = new Set([...reports.map(({ code }) => code), ...conditionKinds()]);
    const derivedCodes =
      /^(?:service|deployment|stack|update|cluster|manager|task|certificate|domain|proxy|autoscale|usage)\.|^run\.(?:loop|left|done)|^node\.(?:unknown|drained|paused|disconnected|held|poweredOff)|^volume\.(?:failover|removed|\w+-failed)/;
    const codes = Object.keys(problems).map(
      (key) =>
        Object.entries(VARIANTS).find(([, keys]) => (keys as readonly string[]).includes(key))?.[0] ?? key,
    );
    expect(
      codes.filter((code) => !reported.has(code) && !derivedCodes.test(code) && !isChecked(code)),
    ).toEqual([]);
  });
});
