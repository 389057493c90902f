import { FUNCTIONS, type TemplateFunctions } from './functions.ts';
import { refuse, type Progress } from './lexer.ts';
import type { Expression, Node } from './parser.ts';

/** The field names of the template data. Null means that the nested fields are not checked. */
export interface Fields {
  readonly [name: string]: Fields | null;
}

interface Surroundings {
  readonly functions: TemplateFunctions;
  readonly progress: Progress;
  readonly root: Fields | null;
  /** The fields of `.`. */
  readonly dot: Fields | null;
}

/** Statically rejects unknown functions and unknown fields, including those in branches that never execute. */
export function checkNodes(nodes: readonly Node[], around: Surroundings): void {
  for (const node of nodes) {
    if (!('value' in node)) {
      continue;
    }
    around.progress.line = node.line;
    const found = checkExpression(node.value, around);
    if ('then' in node) {
      const dot = node.kind === 'if' ? around.dot : node.kind === 'with' ? found : null;
      checkNodes(node.then, { ...around, dot });
      checkNodes(node.otherwise, around);
    }
  }
}

/** Checks an expression and returns the fields of its value, or null if they are unknown. */
function checkExpression(expression: Expression, around: Surroundings): Fields | null {
  switch (expression.kind) {
    case 'literal':
      return null;
    case 'call': {
      const known = ['and', 'or', ...Object.keys(FUNCTIONS), ...Object.keys(around.functions)];
      if (!known.includes(expression.name)) {
        refuse(`unknown function "${expression.name}"; available functions: ${known.sort().join(', ')}`);
      }
      expression.args.forEach((arg) => checkExpression(arg, around));
      return null;
    }
    case 'member':
      return fieldsBelow(checkExpression(expression.of, around), expression.names);
    case 'path':
      if (expression.from === undefined) {
        return fieldsBelow(around.dot, expression.names);
      }
      return expression.from === '$' ? fieldsBelow(around.root, expression.names) : null;
  }
}

function fieldsBelow(fields: Fields | null, names: readonly string[]): Fields | null {
  return names.reduce<Fields | null>((around, name) => {
    const inner = around === null ? null : Object.hasOwn(around, name) ? around[name] : undefined;
    return inner === undefined
      ? refuse(
          `unknown field .${name}; available fields: ${Object.keys(around ?? {})
            .map((one) => `.${one}`)
            .join(', ')}`,
        )
      : inner;
  }, fields);
}
