import { isRecord } from './json.ts';

const HIDDEN_VALUE = '••••••••';

const SECRET_NAME = /pass(?!through)|pwd|secret|token|key(?!cloak)|credential|private|authorization/i;
/** An empty value, a variable without a default, or the placeholder that a viewer gets from the API. */
const NO_SECRET = /^["']?(?:\$\{\w+(?::?\?[^}]*)?\}|<skep:masked>)?["']?$/;
const URL_PASSWORD = /(:\/\/[^/\s:]*:)([^/\s]+)@/g;
/** `NAME=`, `name = `, `name: `, `--name ` or `${NAME:-`. A host in a URL is not a name. */
const ASSIGNMENT =
  /(?<![\w./@-])(?:([\w.-]+)["']?(?: ?= ?|:(?:\s+|$|-|(?=")))|(--[\w.-]+)(?:\s+|",\s*)(?!"?-))/g;

const isSecretName = (name: string): boolean => SECRET_NAME.test(name) && !/[_-]file$/i.test(name);
const indentOf = (line: string): number => line.search(/\S|$/);

/**
 * The rule for what the console and the CLI hide on screen and in logs: values whose name suggests a secret, and passwords
 * in URLs. `text` is the value of `name`, or any text such as a Compose or `.env` file, whose lines it preserves.
 * It is not access control: the API masks values for the roles that may not read them.
 */
export function hideSecrets(text: string, name = ''): string {
  if (isSecretName(name)) {
    return NO_SECRET.test(text) ? text : HIDDEN_VALUE;
  }
  let continues: Continuation | undefined;
  let previous = '';
  const lines = text.split('\n').map((line) => {
    if (line.trim() === '') {
      return line;
    }
    if (continues?.(line) === true) {
      return line.slice(0, indentOf(line)) + HIDDEN_VALUE;
    }
    const secret = findSecret(line);
    continues = secret && continuationOf(line, secret, previous);
    previous = line;
    const isHidden = secret !== undefined && secret.value !== '';
    return (isHidden ? line.slice(0, secret.valueAt) + HIDDEN_VALUE : line).replace(
      URL_PASSWORD,
      (all, start: string, password: string) => (NO_SECRET.test(password) ? all : `${start}${HIDDEN_VALUE}@`),
    );
  });
  return lines.join('\n');
}

/** The value is the rest of the line, because its end depends on the syntax of the file. */
interface Secret {
  readonly nameAt: number;
  readonly valueAt: number;
  readonly value: string;
}

function findSecret(line: string): Secret | undefined {
  for (const { 0: start, 1: key, 2: flag, index } of line.matchAll(ASSIGNMENT)) {
    if (!isSecretName(key ?? flag ?? '')) {
      continue;
    }
    const valueAt = index + start.length;
    const value = line.slice(valueAt).trim();
    const isYaml = /:\s*$/.test(start);
    // For example, `secrets: [db]`.
    const isCollection = isYaml && /^[[{]/.test(value);
    if (!isCollection && ((isYaml && value === '') || !NO_SECRET.test(value))) {
      return { nameAt: index, valueAt, value };
    }
  }
  return undefined;
}

/** Reports whether the next line still belongs to a secret. */
type Continuation = (line: string) => boolean;

function continuationOf(line: string, { nameAt, value }: Secret, previous: string): Continuation {
  if (value === '') {
    // A scalar on the next line, but not the keys or items below `secrets:`.
    return (next) => indentOf(next) > nameAt && !/^\s*(?:[-#[{]|\S+:(?:\s|$))/.test(next);
  }
  const quote = /^["']/.exec(value)?.[0];
  if (quote !== undefined && !value.includes(quote, 1)) {
    let isOpen = true;
    return (next) => {
      const wasOpen = isOpen;
      isOpen &&= !next.includes(quote);
      return wasOpen;
    };
  }
  if (/^\s*- [|>][-+\d]*\s*$/.test(previous)) {
    return (next) => indentOf(next) > indentOf(previous);
  }
  // The other keys of a list item start in the column of its first key.
  const isKeyOfItem = /^\s*- [\w.-]+:\s/.test(line);
  return (next) => indentOf(next) > indentOf(line) + (isKeyOfItem ? 2 : 0);
}

/** The part of a path that the user has named. */
const USER_KEY = /(?:^|\.)(?:env|labels|options|variables)\.(.*)$/s;

/** Applies {@link hideSecrets} to the strings in a field of a spec, such as `task.container.env`. */
export function hideSecretsInField(path: string, value: unknown): unknown {
  if (Array.isArray(value)) {
    return value.map((item: unknown, index) =>
      typeof item === 'string' ? hideInWord(item, value[index - 1]) : hideSecretsInField(path, item),
    );
  }
  if (isRecord(value)) {
    const fields = Object.entries(value);
    return Object.fromEntries(fields.map(([key, each]) => [key, hideSecretsInField(`${path}.${key}`, each)]));
  }
  return typeof value === 'string' ? hideSecrets(value, USER_KEY.exec(path)?.[1]) : value;
}

/** Hides the value of `NAME=value`, or the argument of a preceding flag. */
function hideInWord(word: string, previous: unknown): string {
  if (typeof previous === 'string' && /^--[^=\s]+$/.test(previous) && isSecretName(previous)) {
    return word.startsWith('--') ? hideInWord(word, undefined) : hideSecrets(word, previous);
  }
  const [, name, value = ''] = /^([^=\s:]+)=(.*)$/s.exec(word) ?? [];
  return name === undefined ? hideSecrets(word) : `${name}=${hideSecrets(value, name)}`;
}
