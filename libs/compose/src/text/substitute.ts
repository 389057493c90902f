import { LimitError, type Budget } from '@skep/kernel/budget';

/** The variable lookup and error callbacks for {@link substitute}. */
export interface SubstitutionOptions {
  readonly valueOf: (name: string) => string | undefined;
  readonly onUnset: (name: string) => void;
  /** Pays for each inserted value. */
  readonly budget: Budget;
  /** The message never quotes the text, which may be a secret. If absent, a malformed `${` stays as written. */
  readonly onProblem?: (message: string) => void;
}

const DEPTH_MAX = 8;
const NAME = /[A-Za-z_][A-Za-z0-9_]*/y;
const BRACED_HEAD = /([A-Za-z_][A-Za-z0-9_]*)(?:(:?[-?+])|(?=\}))/y;

/**
 * Substitutes `$NAME` and `${NAME...}` as in the Compose specification: `${N}`, `${N:-default}`, `${N-default}`,
 * `${N:?error}`, `${N?error}`, `${N:+other}`, `${N+other}`, and `$$` for a dollar sign. The argument of an operator may
 * contain further variables.
 * @throws LimitError
 */
export function substitute(text: string, options: SubstitutionOptions, depth = 0): string {
  const lastBrace = text.lastIndexOf('}');
  let out = '';
  let position = 0;
  while (position < text.length) {
    const dollar = text.indexOf('$', position);
    if (dollar === -1 || dollar === text.length - 1) {
      return out + text.slice(position);
    }
    out += text.slice(position, dollar);
    const found = variableAt(text, dollar, lastBrace);
    if (typeof found === 'string') {
      if (options.onProblem !== undefined) {
        options.onProblem(found);
        return out;
      }
      out += '$';
      position = dollar + 1;
    } else {
      out += found.name === '' ? '$' : valueOf(found, options, depth);
      position = found.end;
    }
  }
  return out;
}

/** Returns the names of all variables in a text, including those in unused defaults. */
export function variablesIn(text: string): string[] {
  return text.includes('$')
    ? [...text.matchAll(/\$(?:\$|\{?([A-Za-z_]\w*))/g)].flatMap(([, name]) =>
        name === undefined ? [] : [name],
      )
    : [];
}

/** Returns the variables of a text with their operators, without those in the argument of an operator. */
export function referencesIn(text: string): Variable[] {
  const references: Variable[] = [];
  const lastBrace = text.lastIndexOf('}');
  let dollar = text.indexOf('$');
  while (dollar !== -1) {
    const found = variableAt(text, dollar, lastBrace);
    if (typeof found === 'string') {
      break;
    }
    references.push(found);
    dollar = text.indexOf('$', found.end);
  }
  return references.filter(({ name }) => name !== '');
}

export interface Variable {
  /** Empty for a literal dollar sign. */
  readonly name: string;
  readonly operator?: string | undefined;
  readonly argument?: string | undefined;
  /** The offset after the variable. */
  readonly end: number;
}

/** Parses the variable at a dollar sign, or returns an error message. An error takes no scan of the text. */
function variableAt(text: string, dollar: number, lastBrace: number): Variable | string {
  const next = text[dollar + 1];
  if (next === '$') {
    return { name: '', end: dollar + 2 };
  }
  if (next !== '{') {
    NAME.lastIndex = dollar + 1;
    const name = NAME.exec(text)?.[0];
    return name === undefined ? { name: '', end: dollar + 1 } : { name, end: dollar + 1 + name.length };
  }
  if (lastBrace < dollar) {
    return '${ has no closing }';
  }
  BRACED_HEAD.lastIndex = dollar + 2;
  const [head, name = '', operator] = BRACED_HEAD.exec(text) ?? [];
  if (head === undefined) {
    return 'invalid variable in ${...}; write ${NAME}, ${NAME:-default} or ${NAME:?message}';
  }
  const start = dollar + 2 + head.length;
  const end = closingBrace(text, start, lastBrace);
  return { name, operator, argument: operator && text.slice(start, end), end: end + 1 };
}

/** Braces in a default value nest. If they are unbalanced, the last closing brace ends the variable. */
function closingBrace(text: string, from: number, lastBrace: number): number {
  let depth = 1;
  let last = -1;
  for (let i = from; i <= lastBrace && depth > 0; i += 1) {
    if (text[i] === '{') {
      depth += 1;
    } else if (text[i] === '}') {
      depth -= 1;
      last = i;
    }
  }
  return last;
}

function valueOf(variable: Variable, options: SubstitutionOptions, depth: number): string {
  const value = options.valueOf(variable.name);
  if (variable.operator !== undefined) {
    return withOperator(variable, value, { filling: options, depth });
  }
  if (value === undefined) {
    options.onUnset(variable.name);
  }
  options.budget.spend(value?.length ?? 0);
  return value ?? '';
}

function withOperator(
  { name, operator = '', argument = '' }: Variable,
  value: string | undefined,
  { filling: options, depth }: { readonly filling: SubstitutionOptions; readonly depth: number },
): string {
  if (depth >= DEPTH_MAX) {
    throw new LimitError(`variables are nested more than ${String(DEPTH_MAX)} levels deep`);
  }
  const current = value ?? '';
  const isMissing = operator.startsWith(':') ? current === '' : value === undefined;
  const inner = (): string => substitute(argument, options, depth + 1);
  if (operator.endsWith('+')) {
    return isMissing ? '' : inner();
  }
  options.budget.spend(current.length);
  if (operator.endsWith('-')) {
    return isMissing ? inner() : current;
  }
  if (isMissing && options.onProblem === undefined) {
    options.onUnset(name);
  } else if (isMissing) {
    options.onProblem?.(`variable ${name} must be set${argument === '' ? '' : `: ${argument}`}`);
  }
  return current;
}
