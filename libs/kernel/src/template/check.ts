import { FUNCTIONS, type TemplateFunctions } from './functions.ts';
import { throwTemplateProblem, type Position } from './lexer.ts';
import type { Expression, Node } from './parser.ts';

/** The field names of the template data. Null means that the nested fields are not checked. */
export interface Fields {
  readonly [name: string]: Fields | null;
}

interface CheckContext {
  readonly functions: TemplateFunctions;
  readonly position: Position;
  readonly root: Fields | null;
  /** The fields of `.`. */
  readonly dot: Fields | null;
}

/** Statically rejects unknown functions and unknown fields, including those in branches that never execute. */
export function checkNodes(nodes: readonly Node[], context: CheckContext): void {
  for (const node of nodes) {
    if (!('value' in node)) {
      continue;
    }
    context.position.line = node.line;
    const found = checkExpression(node.value, context);
    if ('then' in node) {
      const dot = node.kind === 'if' ? context.dot : node.kind === 'with' ? found : null;
      checkNodes(node.then, { ...context, dot });
      checkNodes(node.otherwise, context);
    }
  }
}

/** Checks an expression and returns the fields of its value, or null if they are unknown. */
function checkExpression(expression: Expression, context: CheckContext): Fields | null {
  switch (expression.kind) {
    case 'literal':
      return null;
    case 'call': {
      const available = ['and', 'or', ...Object.keys(FUNCTIONS), ...Object.keys(context.functions)];
      if (!available.includes(expression.name)) {
        throwTemplateProblem(
          `unknown function "${expression.name}"; available functions: ${available.sort().join(', ')}`,
        );
      }
      expression.args.forEach((arg) => checkExpression(arg, context));
      return null;
    }
    case 'member':
      return resolveFields(checkExpression(expression.of, context), expression.names);
    case 'path':
      if (expression.from === undefined) {
        return resolveFields(context.dot, expression.names);
      }
      return expression.from === '$' ? resolveFields(context.root, expression.names) : null;
  }
}

function resolveFields(fields: Fields | null, names: readonly string[]): Fields | null {
  return names.reduce<Fields | null>((parent, name) => {
    const inner = parent === null ? null : Object.hasOwn(parent, name) ? parent[name] : undefined;
    return inner === undefined
      ? throwTemplateProblem(
          `unknown field .${name}; available fields: ${Object.keys(parent ?? {})
            .map((field) => `.${field}`)
            .join(', ')}`,
        )
      : inner;
  }, fields);
}
