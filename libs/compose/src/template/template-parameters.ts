import { defined } from '@skep/kernel';
import type { StackTemplateParameter } from '@skep/model';

import type { Report } from '../diagnostics/diagnostics.ts';
import { PROJECT_NAME } from '../text/builtin-variables.ts';
import { stackBudget } from '../text/limits.ts';
import { referencesIn, substitute, variablesIn, type Variable } from '../text/substitute.ts';
import { interpolate, type VariableNames } from '../tree/interpolate.ts';
import { childOf, entriesOf, type Tree } from '../tree/tree.ts';
import type { DeclaredParameter } from './template-block.ts';

type Reference = Pick<Variable, 'name' | 'operator' | 'argument'>;

/** Returns the variable references of an interpolated document, and the variables that configs name. */
function referencesOf(root: Tree): Reference[] {
  // A set iterates over what is added to it, and visits an aliased node once.
  const nodes = new Set([root]);
  const references: Reference[] = [];
  for (const node of nodes) {
    if (node.kind === 'scalar') {
      referencesIn(node.written ?? '').forEach((reference) => references.push(reference));
    } else {
      const children = node.kind === 'list' ? node.items : entriesOf(node).map(([, { value }]) => value);
      children.forEach((child) => nodes.add(child));
    }
  }
  const named = entriesOf(childOf(root, 'configs')).map(([, { value }]) => childOf(value, 'environment'));
  return [...references, ...named.flatMap((tree) => (tree?.kind === 'scalar' ? [{ name: tree.text }] : []))];
}

/** Returns the `${NAME:-default}` of a variable. One value cannot replace different defaults, or one with variables. */
function composeDefault(references: readonly Reference[]): string | undefined {
  const defaults = references.filter(({ operator }) => operator?.endsWith('-') === true);
  const [only, other] = new Set(defaults.map(({ argument = '' }) => argument));
  return only === undefined || other !== undefined || variablesIn(only).length > 0
    ? undefined
    : substitute(only, { budget: stackBudget(), valueOf: () => undefined, onUnset: () => undefined });
}

const isGenerated = (kind: DeclaredParameter['kind']): boolean => kind === 'secret' || kind === 'password';

function toParameter(
  {
    name,
    kind,
    label,
    example,
    default: stated,
  }: DeclaredParameter & Pick<StackTemplateParameter, 'name' | 'kind'>,
  references: readonly Reference[],
): StackTemplateParameter {
  const common = { name, kind, ask: label ?? { en: name, fr: name } };
  if (isGenerated(kind)) {
    return common;
  }
  const isOptional = stated === '' || references.every(({ operator = '' }) => /[-+]$/.test(operator));
  const fallback = stated ?? composeDefault(references);
  return defined({ ...common, fallback, example, isOptional: isOptional ? true : undefined });
}

function declarationError(
  { name, kind, default: stated }: DeclaredParameter,
  { used, earlier }: { readonly used: ReadonlySet<string>; readonly earlier: readonly DeclaredParameter[] },
): string | undefined {
  if (name === undefined) {
    return 'name is required; set it to a variable of the Compose file';
  }
  if (!used.has(name)) {
    return `the Compose file does not use the variable ${name}; correct the name, or remove the parameter`;
  }
  if (earlier.some((other) => other.name === name)) {
    return `parameter ${name} is declared twice; remove one`;
  }
  return stated !== undefined && (isGenerated(kind) || kind === 'node')
    ? `a parameter of kind ${String(kind)} gets its value automatically; remove default`
    : undefined;
}

/** Returns a parameter for each variable of the documents. The declared ones come first. */
export function parametersOf(
  documents: readonly Tree[],
  declared: readonly DeclaredParameter[],
  report: Report,
): StackTemplateParameter[] {
  const budget = stackBudget();
  const names: VariableNames = { open: new Set(), secret: new Set() };
  const references = documents.flatMap((tree) =>
    referencesOf(interpolate(tree, { variables: {}, names, budget, report: () => undefined })),
  );
  const used = new Set([...references.map(({ name }) => name), ...names.open, ...names.secret]);
  used.delete(PROJECT_NAME);
  declared.forEach((parameter, index) => {
    const message = declarationError(parameter, { used, earlier: declared.slice(0, index) });
    if (message !== undefined) {
      report({ severity: 'error', path: ['x-template', 'parameters', index], message });
    }
  });
  const byName = Map.groupBy(references, ({ name }) => name);
  return [...new Set([...declared.flatMap(({ name }) => name ?? []), ...used])].map((name) => {
    const stated = declared.find((parameter) => parameter.name === name);
    const isSecret = names.secret.has(name);
    const kind = stated?.kind ?? (isSecret && stated?.default === undefined ? 'password' : 'text');
    // A secret needs a value.
    const parameter = toParameter(
      { ...stated, name, kind },
      byName.get(name) ?? (isSecret ? [{ name }] : []),
    );
    return isSecret && kind === 'text' ? { ...parameter, isSensitive: true } : parameter;
  });
}
