import { fail, ok, type Result } from '@skep/kernel/errors';
import { hostOf } from '@skep/kernel/host-port';
import { containsIp, parseIp, parsePrefix, type IpPrefix } from '@skep/kernel/ip';

import type { Placement } from '../services/service.ts';
import type { Node } from './node.ts';

// This file imports no schemas, so that the console can load it without them.

/** A parsed placement constraint: `node.labels.zone == east`. */
export interface Constraint {
  readonly key: string;
  readonly operator: '==' | '!=';
  readonly value: string;
}

/** The node attributes that constraints can refer to. */
export interface ConstraintSubject {
  readonly id: string;
  readonly hostname: string;
  readonly role: string;
  readonly ip: string;
  readonly os: string;
  readonly architecture: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly engineLabels: Readonly<Record<string, string>>;
}

export function constraintSubject(node: Node): ConstraintSubject {
  return {
    id: node.id,
    hostname: node.description?.hostname ?? '',
    role: node.spec.role,
    ip: hostOf(node.status.addr),
    os: node.description?.platform.os ?? '',
    architecture: node.description?.platform.architecture ?? '',
    labels: node.spec.labels ?? {},
    engineLabels: node.description?.engine.labels ?? {},
  };
}

const KEY_PATTERN = /^[a-z][a-z0-9\-_./]*$/i;
const VALUE_PATTERN = /^[a-z0-9:\-_\s.*()?+[\]\\^$|/@,]+$/i;
const FIXED_KEYS = [
  'node.id',
  'node.hostname',
  'node.role',
  'node.ip',
  'node.platform.os',
  'node.platform.arch',
];

/** Parses one constraint. Keys are those of Docker: `node.id`, `node.labels.<key>`, `engine.labels.<key>`, ... */
export function parseConstraint(text: string): Result<Constraint> {
  const parsed = parseSyntax(text);
  if (parsed.ok && isIpKey(parsed.value.key) && rangeOf(parsed.value.value) === undefined) {
    return fail(
      'invalid_argument',
      `constraint "${text}": node.ip requires an IP address or a CIDR range, such as 10.0.0.0/24`,
    );
  }
  return parsed;
}

function parseSyntax(text: string): Result<Constraint> {
  const match = /==|!=/.exec(text);
  const value = text.slice((match?.index ?? 0) + 2).trim();
  if (match === null || /[\n\r\u2028\u2029]/.test(value)) {
    return fail('invalid_argument', `constraint "${text}" must be <key>==<value> or <key>!=<value>`);
  }
  const key = text.slice(0, match.index).trim();
  const operator = match[0] === '!=' ? '!=' : '==';
  if (!KEY_PATTERN.test(key)) {
    return fail('invalid_argument', `constraint "${text}": "${key}" is not a valid key`);
  }
  if (!VALUE_PATTERN.test(value)) {
    return fail('invalid_argument', `constraint "${text}": value "${value}" is invalid`);
  }
  const isLabel = /^(node|engine)\.labels\..+$/i.test(key);
  if (!isLabel && !FIXED_KEYS.includes(key.toLowerCase())) {
    return fail(
      'invalid_argument',
      `constraint "${text}": unknown key "${key}"; use ${FIXED_KEYS.join(', ')}, node.labels.<key> or engine.labels.<key>`,
    );
  }
  return ok({ key, operator, value });
}

/** Parses a list of constraints, and fails at the first invalid one. */
export function parseConstraints(texts: readonly string[]): Result<Constraint[]> {
  const parsed: Constraint[] = [];
  for (const text of texts) {
    const result = parseConstraint(text);
    if (!result.ok) {
      return result;
    }
    parsed.push(result.value);
  }
  return ok(parsed);
}

/** No node has an empty ID. */
const MATCHES_NO_NODE: Constraint = { key: 'node.id', operator: '==', value: '' };

/**
 * Returns the parsed constraints of a stored placement. It checks only the syntax, so that a stored
 * `node.ip` that is no address matches no node instead of failing.
 */
export function constraintsOf(placement: Placement | undefined): readonly Constraint[] {
  return (placement?.constraints ?? []).map((text) => {
    const parsed = parseSyntax(text);
    return parsed.ok ? parsed.value : MATCHES_NO_NODE;
  });
}

/** Whether a node satisfies one constraint. As in Docker Swarm, only the key of a label is case-sensitive. */
export function matchesConstraint({ key, operator, value }: Constraint, subject: ConstraintSubject): boolean {
  const isEqual = isIpKey(key)
    ? isInRange(subject.ip, value)
    : attributeOf(key, subject).toLowerCase() === value.toLowerCase();
  return isEqual === (operator === '==');
}

function isIpKey(key: string): boolean {
  return key.toLowerCase() === 'node.ip';
}

function isInRange(ip: string, text: string): boolean {
  const [address, range] = [parseIp(ip), rangeOf(text)];
  return address !== undefined && range !== undefined && containsIp(range, address);
}

/** Parses an address or a CIDR range. Host bits are ignored: 10.0.0.7/24 is 10.0.0.0/24. */
function rangeOf(text: string): IpPrefix | undefined {
  return parsePrefix(text.includes('/') ? text : `${text}/${text.includes(':') ? '128' : '32'}`);
}

/** Returns the value of a key such as `node.labels.zone`; empty if the node does not have it. */
export function attributeOf(key: string, subject: ConstraintSubject): string {
  const lower = key.toLowerCase();
  if (lower.startsWith('node.labels.')) {
    return labelOf(subject.labels, key.slice('node.labels.'.length));
  }
  if (lower.startsWith('engine.labels.')) {
    return labelOf(subject.engineLabels, key.slice('engine.labels.'.length));
  }
  const attributes: Readonly<Record<string, string>> = {
    'node.id': subject.id,
    'node.hostname': subject.hostname,
    'node.role': subject.role,
    'node.platform.os': subject.os,
    'node.platform.arch': subject.architecture,
  };
  return attributes[lower] ?? '';
}

function labelOf(labels: Readonly<Record<string, string>>, key: string): string {
  return Object.hasOwn(labels, key) ? (labels[key] ?? '') : '';
}
