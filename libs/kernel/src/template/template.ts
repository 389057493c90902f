import { SwarmError } from '../errors.ts';
import { checkNodes, type Fields } from './check.ts';
import { FUNCTIONS, isTrue, formatValue, type TemplateFunctions } from './functions.ts';
import { throwTemplateProblem, TemplateProblem, type Position } from './lexer.ts';
import { parseTemplate, type Expression, type Node } from './parser.ts';

/** A compiled Go template (text/template). */
export type Template = (data: unknown) => string;

export interface TemplateOptions {
  /** The name of the template, which prefixes each error message. */
  readonly what: string;
  /** Functions in addition to those of Go and Docker. */
  readonly functions?: TemplateFunctions;
  /** The fields of the data. If set, other fields are rejected at compile time. */
  readonly fields?: Fields;
  /** Replaces missing values. The default is Go's `<no value>`. */
  readonly missing?: string;
}

/** Maximum length of the output and of any intermediate string. */
const LENGTH_MAX = 4 * 1024 * 1024;
const STEPS_MAX = 1_000_000;

/**
 * Compiles a template. Field names are case-insensitive, so `.Spec.Name` finds `spec.name`.
 * @throws SwarmError `invalid_argument` with the line of a syntax error. The returned function throws the same for
 * execution errors.
 */
export function compileTemplate(text: string, options: TemplateOptions): Template {
  const { functions = {}, fields = null } = options;
  const withErrorContext = <T>(work: (position: Position) => T): T => {
    const position = { line: 1 };
    try {
      return work(position);
    } catch (error) {
      const problem =
        error instanceof RangeError
          ? 'nesting is too deep'
          : error instanceof TemplateProblem && error.message;
      if (problem === false) {
        throw error;
      }
      const location = text.includes('\n') ? `, line ${String(position.line)}` : '';
      throw new SwarmError('invalid_argument', `${options.what}${location}: ${problem}`, { cause: error });
    }
  };
  const nodes = withErrorContext((position) => {
    const parsed = parseTemplate(text, position);
    checkNodes(parsed, { functions, position, root: fields, dot: fields });
    return parsed;
  });
  return (data) => withErrorContext((position) => new Execution(options, position).execute(nodes, data));
}

interface Scope {
  readonly data: unknown;
  readonly variables: Variables;
  /**
   * Whether `data` is the root object. An unknown field is an error at the root, but may be absent in nested objects.
   */
  readonly isTop: boolean;
}

/** The variables of a block, chained to those of the enclosing blocks. */
class Variables {
  readonly #values = new Map<string, unknown>();
  readonly #outer: Variables | undefined;

  constructor(outer?: Variables) {
    this.#outer = outer;
  }

  declare(name: string, value: unknown): this {
    this.#values.set(name, value);
    return this;
  }

  assign(name: string, value: unknown): void {
    this.#scopeOf(name).#values.set(name, value);
  }

  get(name: string): unknown {
    return this.#scopeOf(name).#values.get(name);
  }

  #scopeOf(name: string): Variables {
    if (this.#values.has(name)) {
      return this;
    }
    return this.#outer === undefined
      ? throwTemplateProblem(`undefined variable ${name}`)
      : this.#outer.#scopeOf(name);
  }
}

/** The loop control statement that ended a block, if any. */
type LoopControl = 'break' | 'continue' | undefined;

class Execution {
  readonly #options: TemplateOptions;
  readonly #progress: Position;
  readonly #parts: string[] = [];
  #length = 0;
  #steps = 0;

  constructor(options: TemplateOptions, position: Position) {
    this.#options = options;
    this.#progress = position;
  }

  execute(nodes: readonly Node[], data: unknown): string {
    this.#run(nodes, { data, variables: new Variables().declare('$', data), isTop: true });
    return this.#parts.join('');
  }

  #write(text: string): void {
    this.#length += this.#checkLength(text).length;
    this.#parts.push(text);
    if (this.#length > LENGTH_MAX) {
      throwTemplateProblem('output is too long');
    }
  }

  #checkLength<T>(value: T): T {
    return typeof value === 'string' && value.length > LENGTH_MAX
      ? throwTemplateProblem('output is too long')
      : value;
  }

  #step(count = 1): void {
    this.#steps += count;
    if (this.#steps > STEPS_MAX) {
      throwTemplateProblem('too many evaluation steps');
    }
  }

  #run(nodes: readonly Node[], outer: Scope): LoopControl {
    const scope = { ...outer, variables: new Variables(outer.variables) };
    for (const node of nodes) {
      const control = this.#runNode(node, scope);
      if (control !== undefined) {
        return control;
      }
    }
    return undefined;
  }

  #runNode(node: Node, scope: Scope): LoopControl {
    this.#step();
    if (node.kind === 'text') {
      this.#write(node.text);
      return undefined;
    }
    this.#progress.line = node.line;
    if (!('value' in node)) {
      return node.kind;
    }
    const value = this.#evaluate(node.value, scope);
    switch (node.kind) {
      case 'print':
        this.#write(formatValue(value));
        return undefined;
      case 'set':
        if (node.isNew) {
          scope.variables.declare(node.name, value);
        } else {
          scope.variables.assign(node.name, value);
        }
        return undefined;
      case 'range':
        return this.#range(node, value, scope);
      case 'if':
      case 'with': {
        const variables = new Variables(scope.variables);
        node.names.forEach((name) => variables.declare(name, value));
        const isWith = node.kind === 'with' && isTrue(value);
        const inner = { ...scope, variables, ...(isWith ? { data: value, isTop: false } : {}) };
        return this.#run(isTrue(value) ? node.then : node.otherwise, inner);
      }
    }
  }

  #range(node: Extract<Node, { readonly names: unknown }>, value: unknown, scope: Scope): LoopControl {
    const items = this.#itemsOf(value);
    if (items.length === 0) {
      return this.#run(node.otherwise, scope);
    }
    // The items have a cost even if the loop ends early.
    this.#step(items.length);
    for (const [key, data] of items) {
      const variables = new Variables(scope.variables);
      const [first, second] = node.names;
      if (first !== undefined) {
        variables.declare(first, second === undefined ? data : key);
      }
      if (second !== undefined) {
        variables.declare(second, data);
      }
      if (this.#run(node.then, { data, variables, isTop: false }) === 'break') {
        break;
      }
    }
    return undefined;
  }

  /** Returns the key-value pairs for `range`: of a list, of a map, or the integers from 0 to a number. */
  #itemsOf(value: unknown): readonly (readonly [unknown, unknown])[] {
    if (typeof value === 'number') {
      const count =
        value > STEPS_MAX
          ? throwTemplateProblem('too many evaluation steps')
          : Math.max(0, Math.floor(value));
      return Array.from({ length: count }, (_, index) => [index, index]);
    }
    if (value === null || typeof value !== 'object') {
      return [];
    }
    return Array.isArray(value) ? [...value.entries()] : Object.entries(value);
  }

  #evaluate(expression: Expression, scope: Scope): unknown {
    this.#step();
    switch (expression.kind) {
      case 'literal':
        return expression.value;
      case 'call':
        return this.#checkLength(this.#call(expression, scope)) ?? this.#options.missing;
      case 'member':
        return (
          expression.names.reduce(fieldOf, this.#evaluate(expression.of, scope)) ?? this.#options.missing
        );
      case 'path': {
        if (expression.from !== undefined) {
          return scope.variables.get(expression.from);
        }
        const [first] = expression.names;
        if (scope.isTop && first !== undefined && keyOf(scope.data, first) === undefined) {
          throwTemplateProblem(
            `unknown field .${first}; available fields: ${fieldsOf(scope.data).join(', ')}`,
          );
        }
        return expression.names.reduce(fieldOf, scope.data) ?? this.#options.missing;
      }
    }
  }

  #call({ name, args }: Extract<Expression, { readonly kind: 'call' }>, scope: Scope): unknown {
    if (name === 'and' || name === 'or') {
      // Short-circuit: returns the first deciding value, or the last one.
      let value: unknown;
      for (const arg of args) {
        value = this.#evaluate(arg, scope);
        if (isTrue(value) === (name === 'or')) {
          return value;
        }
      }
      return value;
    }
    const callee = this.#options.functions?.[name] ?? FUNCTIONS[name];
    return callee?.(...args.map((arg) => this.#evaluate(arg, scope)));
  }
}

function fieldOf(value: unknown, name: string): unknown {
  const key = keyOf(value, name);
  return key === undefined ? undefined : (value as Record<string, unknown>)[key];
}

function keyOf(value: unknown, name: string): string | undefined {
  if (value === null || typeof value !== 'object') {
    return undefined;
  }
  return Object.hasOwn(value, name)
    ? name
    : Object.getOwnPropertyNames(value).find((key) => key.toLowerCase() === name.toLowerCase());
}

function fieldsOf(value: unknown): string[] {
  return value !== null && typeof value === 'object' ? Object.keys(value).map((key) => `.${key}`) : [];
}
