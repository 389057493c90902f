import type { DocumentPath, Finding, Report } from '../diagnostics.ts';
import { fillIn, variablesIn } from '../text/template.ts';
import { childOf, entriesOf, isExtension, isNull, type ScalarTree, type Tree } from './tree.ts';

/** Names of the variables that a stack speaks of. */
export interface VariableNames {
  /** Used where everybody who reads services sees the value. */
  readonly open: Set<string>;
  /** Used for a secret's text. */
  readonly secret: Set<string>;
}

export type Variables = Readonly<Record<string, string>>;

export interface Interpolation {
  readonly variables: Variables;
  readonly names: VariableNames;
  readonly report: Report;
  /** See StackInput. */
  readonly isBuilding?: boolean;
}

/**
 * Fills in the variables of every text of a document. Keys are left alone, and so is what stands under `x-...`. What stands
 * under `build` is for who builds: its variables, which may be somebody's passwords, stay there.
 */
export function interpolate(
  root: Tree,
  { variables, names, report, isBuilding = false }: Interpolation,
): Tree {
  collectNamed(root, names);
  // An alias may stand for the same piece in many places, but a secret's text is told apart.
  const done = {
    open: new Map<Tree, Tree>(),
    secret: new Map<Tree, Tree>(),
    build: new Map<Tree, Tree>(),
  };
  const valueOf = (name: string): string | undefined =>
    Object.hasOwn(variables, name) ? variables[name] : undefined;
  const fill = (tree: ScalarTree, path: DocumentPath): Tree => {
    const at = { path, place: tree.place };
    const text = fillIn(tree.text, {
      valueOf,
      onUnset: (name) => report({ ...at, ...unsetWarning(name, kindOf(path) === 'build') }),
      onProblem: (message) => report({ severity: 'error', ...at, message }),
    });
    return { ...tree, text, value: text, written: tree.text };
  };
  const visit = (tree: Tree, path: DocumentPath): Tree => {
    const kind = kindOf(path);
    if (kind === 'build' && !isBuilding) {
      return tree;
    }
    const known = done[kind].get(tree);
    if (known !== undefined) {
      return known;
    }
    const filled = visitNew(tree, path, kind);
    done[kind].set(tree, filled);
    return filled;
  };
  const visitNew = (tree: Tree, path: DocumentPath, kind: keyof typeof done): Tree => {
    if (tree.kind === 'scalar') {
      const used = typeof tree.value === 'string' ? variablesIn(tree.text) : [];
      if (kind !== 'build') {
        used.forEach((name) => names[kind].add(name));
      }
      return typeof tree.value === 'string' && tree.text.includes('$') ? fill(tree, path) : tree;
    }
    if (tree.kind === 'list') {
      return { ...tree, items: tree.items.map((item, index) => visit(item, [...path, index])) };
    }
    const entries = [...tree.entries].map(([key, entry]) => {
      const value = isExtension(path, key) ? entry.value : visit(entry.value, [...path, key]);
      return [key, { ...entry, value }] as const;
    });
    return { ...tree, entries: new Map(entries) };
  };
  return visit(root, []);
}

/** Managers do not read `build`, so its variables form a separate group. */
function unsetWarning(name: string, isOfBuild: boolean): Omit<Finding, 'path'> {
  const summary = `these ${isOfBuild ? 'build ' : ''}variables are not set and default to an empty string (write $$ for a dollar sign)`;
  const message = `variable ${name} is not set and defaults to an empty string`;
  return { severity: 'warning', isDangerous: true, message, group: { summary, subject: name } };
}

function kindOf([top, , key]: DocumentPath): keyof VariableNames | 'build' {
  if (top === 'secrets' && key === 'content') {
    return 'secret';
  }
  return top === 'services' && key === 'build' ? 'build' : 'open';
}

/** Variables that are named without a dollar sign. */
function collectNamed(root: Tree, names: VariableNames): void {
  for (const kind of ['secrets', 'configs'] as const) {
    for (const [, { value }] of entriesOf(childOf(root, kind))) {
      const name = childOf(value, 'environment');
      if (name?.kind === 'scalar') {
        names[kind === 'secrets' ? 'secret' : 'open'].add(name.text);
      }
    }
  }
  for (const [, { value: service }] of entriesOf(childOf(root, 'services'))) {
    const hooks = ['post_start', 'pre_stop'].flatMap((key) => {
      const list = childOf(service, key);
      return list?.kind === 'list' ? list.items : [];
    });
    [service, ...hooks].forEach((owner) => {
      collectUnvalued(childOf(owner, 'environment'), names);
    });
  }
}

/** A name without a value takes the variable's. */
function collectUnvalued(environment: Tree | undefined, names: VariableNames): void {
  if (environment?.kind === 'list') {
    environment.items.forEach((item) => {
      if (item.kind === 'scalar' && !item.text.includes('=')) {
        names.open.add(item.text);
      }
    });
  }
  for (const [name, { value }] of entriesOf(environment)) {
    if (isNull(value)) {
      names.open.add(name);
    }
  }
}
