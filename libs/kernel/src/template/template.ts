import { LimitError } from '../budget.ts';
import { SwarmError } from '../errors.ts';
import { checkNodes, type Fields } from './check.ts';
import { FUNCTIONS, isTrue, formatValue, type TemplateFunctions } from './functions.ts';
import { throwTemplateProblem, TemplateProblem, type Position } from './lexer.ts';
import { TemplateBudget, ValueSizes, checkLength } from './limits.ts';
import { parseTemplate, type Expression, type Node } from './parser.ts';

/** A compiled Go template (text/template). Without a budget, an execution gets the default one. */
export type Template = (data: unknown, budget?: TemplateBudget) => string;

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

/** These functions do not read the items of a list or map. */
const SHALLOW_FUNCTIONS: ReadonlySet<string> = new Set(['index', 'len', 'not']);

/**
 * Compiles a template. Field names are case-insensitive, so `.Spec.Name` finds `spec.name`.
 * @throws SwarmError `invalid_argument` with the line of a syntax error. The returned function throws the same for
 * execution errors.
 */
export function compileTemplate(text: string, options: TemplateOptions): Template {
  const { functions = {}, fields = null } = options;
  const withErrorContext = <T>(work: (position: Position) => T): T => {
    const position = { line: 1, tokenCount: 0 };
    try {
      return work(position);
    } catch (error) {
      const problem =
        error instanceof RangeError
          ? 'nesting is too deep'
          : (error instanceof TemplateProblem || error instanceof LimitError) && error.message;
      if (problem === false) {
        throw error;
      }
      const location = text.includes('\n') ? `, line ${String(position.line)}` : '';
      throw new SwarmError('invalid_argument', `${options.what}${location}: ${problem}`, { cause: error });
    }
  };
  const { nodes, tokenCount } = withErrorContext((position) => {
    const parsed = parseTemplate(text, position);
    checkNodes(parsed, { functions, position, root: fields, dot: fields });
    return { nodes: parsed, tokenCount: position.tokenCount };
  });
  return (data, budget = new TemplateBudget()) =>
    withErrorContext((position) => {
      // The parts that never execute had to be compiled too.
      budget.spendSteps(tokenCount);
      budget.spendCharacters(text.length);
      return new Execution(options, position, budget).execute(nodes, data);
    });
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
  readonly depth: number;

  constructor(outer?: Variables) {
    this.#outer = outer;
    this.depth = (outer?.depth ?? 0) + 1;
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
  readonly #budget: TemplateBudget;
  readonly #sizes = new ValueSizes();
  #length = 0;

  constructor(options: TemplateOptions, position: Position, budget: TemplateBudget) {
    this.#budget = budget;
    this.#options = options;
    this.#progress = position;
  }

  execute(nodes: readonly Node[], data: unknown): string {
    this.#run(nodes, { data, variables: new Variables().declare('$', data), isTop: true });
    return this.#parts.join('');
  }

  #write(text: string): void {
    this.#length += text.length;
    checkLength(this.#length);
    this.#budget.spendCharacters(text.length);
    this.#parts.push(text);
  }

  #step(count = 1): void {
    this.#budget.spendSteps(count);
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
        this.#budget.spendCharacters(typeof value === 'string' ? 0 : this.#sizes.of(value));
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

  /** Returns the key-value pairs for `range`: of a list, of a map, or the integers from 0 to a number. They have a cost even if the loop ends early. */
  #itemsOf(value: unknown): readonly (readonly [unknown, unknown])[] {
    if (typeof value === 'number') {
      const count = value > 0 ? Math.floor(value) : 0;
      this.#step(count);
      return Array.from({ length: count }, (_, index) => [index, index]);
    }
    if (value === null || typeof value !== 'object') {
      return [];
    }
    this.#step(Array.isArray(value) ? value.length : Object.keys(value).length);
    return Array.isArray(value) ? [...value.entries()] : Object.entries(value);
  }

  #evaluate(expression: Expression, scope: Scope): unknown {
    // A variable is searched in all enclosing blocks.
    this.#step(1 + Math.floor(scope.variables.depth / 16));
    const value = this.#valueOf(expression, scope);
    this.#budget.spendCharacters(this.#sizes.ofKeys(value));
    return value;
  }

  #fieldAt(root: unknown, names: readonly string[]): unknown {
    return (
      names.reduce((value, name) => {
        const isExact = typeof value === 'object' && value !== null && Object.hasOwn(value, name);
        this.#budget.spendCharacters(name.length + (isExact ? 0 : this.#sizes.ofKeys(value)));
        return fieldOf(value, name);
      }, root) ?? this.#options.missing
    );
  }

  #valueOf(expression: Expression, scope: Scope): unknown {
    switch (expression.kind) {
      case 'literal':
        return expression.value;
      case 'call':
        return this.#call(expression, scope) ?? this.#options.missing;
      case 'member':
        return this.#fieldAt(this.#evaluate(expression.of, scope), expression.names);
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
        return this.#fieldAt(scope.data, expression.names);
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
    const values = args.map((arg) => this.#evaluate(arg, scope));
    const isShallow = SHALLOW_FUNCTIONS.has(name);
    const sizeOf = (value: unknown): number =>
      isShallow && typeof value === 'object' ? 0 : this.#sizes.of(value);
    // A function takes time and memory in proportion to its arguments, so they are paid for before the call.
    const size = values.reduce<number>((sum, value) => sum + sizeOf(value), 0);
    checkLength(size / 2);
    this.#budget.spendCharacters(size);
    const result = callee?.(...values);
    checkLength(typeof result === 'string' ? result.length : 0);
    this.#budget.spendCharacters(sizeOf(result));
    return result;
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
