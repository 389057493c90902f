import type { Budget } from '@skep/kernel/budget';

import type { DocumentPath, Finding, Report } from '../diagnostics/diagnostics.ts';
import { limitedAt } from '../diagnostics/limit-finding.ts';
import { VALUE_SIZE } from '../text/limits.ts';
import { substitute, variablesIn } from '../text/substitute.ts';
import { childOf, entriesOf, isExtension, isNull, sizeOf, type ScalarTree, type Tree } from './tree.ts';

export interface VariableNames {
  /** Used in values that are visible to every reader of the services. */
  readonly open: Set<string>;
  /** Used in the content of a secret. */
  readonly secret: Set<string>;
}

export type Variables = Readonly<Record<string, string>>;

export interface Interpolation {
  readonly variables: Variables;
  readonly names: VariableNames;
  readonly report: Report;
  /** Pays for the whole document, with its aliases and variables expanded. */
  readonly budget: Budget;
  /** See StackInput. */
  readonly isBuilding?: boolean;
}

/**
 * Interpolates the variables in all string values of a document. Keys and `x-` extensions are unchanged. `build` is
 * interpolated only for a client that builds. Its variables may hold passwords, so they are never recorded.
 * @throws LimitFinding
 */
export function interpolate(
  root: Tree,
  { variables, names, report, budget, isBuilding = false }: Interpolation,
): Tree {
  collectNamed(root, names);
  // Aliased nodes are memoized per kind, because one node can be both secret content and an ordinary value.
  const cache = {
    open: new Map<Tree, Tree>(),
    secret: new Map<Tree, Tree>(),
    build: new Map<Tree, Tree>(),
  };
  const valueOf = (name: string): string | undefined =>
    Object.hasOwn(variables, name) ? variables[name] : undefined;
  const substituteScalar = (tree: ScalarTree, path: DocumentPath): Tree => {
    const at = { path, place: tree.place };
    const text = substitute(tree.text, {
      valueOf,
      budget,
      onUnset: (name) => report({ ...at, ...unsetWarning(name, kindOf(path) === 'build') }),
      onProblem: (message) => report({ severity: 'error', ...at, message }),
    });
    return { ...tree, text, value: text, written: tree.text };
  };
  const paid = (tree: Tree): Tree => {
    budget.spend(sizeOf(tree));
    return tree;
  };
  const visit = (tree: Tree, path: DocumentPath): Tree => {
    const kind = kindOf(path);
    if (kind === 'build' && !isBuilding) {
      return paid(tree);
    }
    const cached = cache[kind].get(tree);
    if (cached !== undefined) {
      return paid(cached);
    }
    const result = visitNew(tree, path, kind);
    cache[kind].set(tree, result);
    return result;
  };
  const visitNew = (tree: Tree, path: DocumentPath, kind: keyof typeof cache): Tree => {
    budget.spend(tree.kind === 'scalar' ? sizeOf(tree) : VALUE_SIZE);
    if (tree.kind === 'scalar') {
      const used = typeof tree.value === 'string' ? variablesIn(tree.text) : [];
      if (kind !== 'build') {
        used.forEach((name) => names[kind].add(name));
      }
      return typeof tree.value === 'string' && tree.text.includes('$') ? substituteScalar(tree, path) : tree;
    }
    if (tree.kind === 'list') {
      return { ...tree, items: tree.items.map((item, index) => visit(item, [...path, index])) };
    }
    const entries = [...tree.entries].map(([key, entry]) => {
      // An alias has the location of its anchor, so only the key shows where it is used.
      const at = { path: [...path, key], place: entry.keyPlace };
      const value = limitedAt(at, () => {
        budget.spend(key.length);
        return isExtension(path, key) ? paid(entry.value) : visit(entry.value, at.path);
      });
      return [key, { ...entry, value }] as const;
    });
    return { ...tree, entries: new Map(entries) };
  };
  return limitedAt({ path: [], place: root.place }, () => visit(root, []));
}

/** Managers do not read `build`, so its variables form a separate group. */
function unsetWarning(name: string, isBuildVariable: boolean): Omit<Finding, 'path'> {
  const summary = `these ${isBuildVariable ? 'build ' : ''}variables are not set and default to an empty string (write $$ for a dollar sign)`;
  const message = `variable ${name} is not set and defaults to an empty string`;
  return { severity: 'warning', isDangerous: true, message, group: { summary, subject: name } };
}

function kindOf([top, , key]: DocumentPath): keyof VariableNames | 'build' {
  if (top === 'secrets' && key === 'content') {
    return 'secret';
  }
  return top === 'services' && key === 'build' ? 'build' : 'open';
}

/** Collects the variables that are referred to by name, without a dollar sign. */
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
    const hooks = ['pre_start', 'post_start', 'pre_stop'].flatMap((key) => {
      const list = childOf(service, key);
      return list?.kind === 'list' ? list.items : [];
    });
    [service, ...hooks].forEach((owner) => {
      collectUnvalued(childOf(owner, 'environment'), names);
    });
  }
}

/** An environment entry without a value refers to the variable of that name. */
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
