import { decodeText, ownValue, withLineFeeds } from '@skep/kernel';
import type { Budget } from '@skep/kernel/budget';
import type { DocumentPath, SourceLocation, Report } from '../diagnostics/diagnostics.ts';
import { LimitFinding, limitedAt } from '../diagnostics/limit-finding.ts';
import { VALUE_SIZE } from '../text/limits.ts';
import { interpolate, type VariableNames, type Variables } from '../tree/interpolate.ts';
import { mergeTrees } from '../tree/merge.ts';
import {
  childOf,
  entriesOf,
  isNull,
  mapTree,
  fingerprintOf,
  nullTree,
  sizeOf,
  treeAt,
  withEntries,
  type Tree,
} from '../tree/tree.ts';
import { YamlText } from '../tree/yaml-text.ts';
import { tokenBudget } from '../tree/yaml-tokens.ts';
import { readEnvFile } from './env-files.ts';
import { onlyService, parseExtends, scalarOf, type ExtendsTarget } from './extended-services.ts';
import { withPathsFrom } from './relative-paths.ts';
import { folderOf, pathFrom, type StackFiles } from './stack-files.ts';

interface LoaderOptions {
  readonly files: StackFiles;
  readonly names: VariableNames;
  readonly report: Report;
  readonly budget: Budget;
  /** See StackInput. */
  readonly isBuilding: boolean;
}

interface Scope {
  /** The base of relative paths, itself relative to the stack's directory. */
  readonly folder: string;
  readonly variables: Variables;
  /** The result of earlier files, which this one is merged into. */
  readonly below?: Tree | undefined;
  /** The only service whose `extends` is needed. */
  readonly only?: string;
}

interface FileRequest extends Scope {
  readonly path: string;
}

interface Reference {
  readonly path: DocumentPath;
  readonly place: SourceLocation;
}

/** Returns a request for a file whose relative paths resolve against its own directory. */
function fileRequest(file: string, folder: string, variables: Variables): FileRequest {
  const path = pathFrom(folder, file);
  return { path, folder: folderOf(path), variables };
}

/** Maximum nesting depth of `include` and `extends` files. */
const DEPTH_MAX = 16;
/** Maximum length of a chain of services that extend each other in one file. */
const CHAIN_MAX = 100;
/** Merging a document takes time in proportion to all earlier ones. */
const DOCUMENTS_MAX = 100;
/** The minimum cost of a reference to a Compose file, which limits the number of merges. */
const REFERENCE_SIZE = 2048;

/** Builds the merged document of a stack from its YAML documents, their `include` files and `extends`. */
export class ComposeLoader {
  readonly #files: StackFiles;
  readonly #names: VariableNames;
  readonly #report: Report;
  readonly #budget: Budget;
  readonly #isBuilding: boolean;
  /** The interpolated documents of the files that `extends` has read, by variables and file. */
  readonly #bases = new Map<Variables, Map<YamlText, readonly Tree[] | undefined>>();
  readonly #texts = new Map<string, YamlText>();
  readonly #tokens = tokenBudget();
  /** The files that are being read, for cycle detection. */
  readonly #loading: string[] = [];

  constructor({ files, names, report, budget, isBuilding }: LoaderOptions) {
    this.#files = files;
    this.#names = names;
    this.#report = report;
    this.#budget = budget;
    this.#isBuilding = isBuilding;
  }

  /**
   * Resolves `include` and `extends` in each document and then merges it, as Compose does. Undefined for invalid YAML.
   * @throws LimitFinding
   */
  read(text: YamlText, scope: Scope): Tree | undefined {
    const documents = this.#interpolate(text, scope.variables);
    return documents && this.#merge(documents, scope, text.start());
  }

  #interpolate(text: YamlText, variables: Variables): readonly Tree[] | undefined {
    const errors = text.syntaxErrors();
    if (errors.length > 0) {
      errors.forEach(this.#report);
      return undefined;
    }
    const trees = text.trees(this.#report);
    const excess = trees[DOCUMENTS_MAX];
    if (excess !== undefined) {
      const message = `there are more than ${String(DOCUMENTS_MAX)} Compose files or YAML documents; merge some of them`;
      throw new LimitFinding(message, { path: [], place: excess.place });
    }
    return trees.map((tree) =>
      interpolate(tree, {
        variables,
        names: this.#names,
        report: this.#report,
        budget: this.#budget,
        isBuilding: this.#isBuilding,
      }),
    );
  }

  #merge(documents: readonly Tree[], scope: Scope, start: SourceLocation): Tree {
    return documents.reduce(
      (earlier, tree) => {
        const document = withPathsFrom(scope.folder, tree, this.#budget);
        const below = mergeTrees(earlier, this.#included(document, scope));
        return mergeTrees(below, this.#withExtended(document, { ...scope, below }));
      },
      scope.below ?? nullTree(start),
    );
  }

  /** Reads another Compose file. Errors about the reference itself are reported at `at`. */
  #readFile({ path, ...scope }: FileRequest, at: Reference): Tree | undefined {
    const key = `${path}:${scope.only ?? ''}`;
    const reportError = (message: string): void => {
      this.#report({ severity: 'error', ...at, message });
    };
    if (this.#loading.includes(key) || this.#loading.length >= DEPTH_MAX) {
      reportError(`${path} includes itself, or is nested more than ${String(DEPTH_MAX)} levels deep`);
      return undefined;
    }
    this.#loading.push(key);
    try {
      return limitedAt(at, () => {
        this.#budget.spend(REFERENCE_SIZE);
        const text = this.#parse(path, reportError);
        if (text === undefined || scope.only === undefined) {
          return text && this.read(text, scope);
        }
        const documents = this.#baseDocuments(text, scope.variables);
        const needed = documents && onlyService(documents, scope.only);
        needed?.forEach((document) => this.#budget.spend(sizeOf(document)));
        return needed && this.#merge(needed, scope, text.start());
      });
    } finally {
      this.#loading.pop();
    }
  }

  /** Parses each file once, however often it is used. */
  #parse(path: string, reportError: (message: string) => void): YamlText | undefined {
    if (!this.#texts.has(path)) {
      const bytes = this.#files.read(path);
      if (bytes === undefined) {
        reportError(`file "${path}" was not found; send it with the Compose file`);
        return undefined;
      }
      const text = decodeText(bytes, path);
      if (!text.ok) {
        reportError(text.error.message);
        return undefined;
      }
      this.#budget.spend(text.value.length);
      this.#texts.set(path, new YamlText(withLineFeeds(text.value), path, this.#tokens));
    }
    return this.#texts.get(path);
  }

  #baseDocuments(text: YamlText, variables: Variables): readonly Tree[] | undefined {
    const byText = this.#bases.get(variables) ?? new Map<YamlText, readonly Tree[] | undefined>();
    this.#bases.set(variables, byText);
    if (!byText.has(text)) {
      byText.set(text, this.#interpolate(text, variables));
    }
    return byText.get(text);
  }

  #withExtended(root: Tree, { folder, variables, below, only }: Scope): Tree {
    const services = childOf(root, 'services');
    if (root.kind !== 'map' || services?.kind !== 'map') {
      return root;
    }
    const resolved = new Map<string, Tree | undefined>();
    /** `chain` holds the services that extend this one, for cycle detection. */
    const extended = (name: string, chain: readonly string[]): Tree | undefined => {
      if (!resolved.has(name)) {
        const service = childOf(services, name);
        const directive = childOf(service, 'extends');
        const hasExtends = service?.kind === 'map' && directive !== undefined && !isNull(directive);
        const baseOf = ({ file, from }: ExtendsTarget): Tree | undefined => {
          const at = { path: ['services', name, 'extends'], place: (directive ?? services).place };
          if (chain.length >= CHAIN_MAX) {
            throw new LimitFinding(`extends is nested more than ${String(CHAIN_MAX)} levels deep`, at);
          }
          const other =
            file === undefined
              ? undefined
              : this.#readFile({ ...fileRequest(file, folder, variables), only: from }, at);
          const base = file === undefined ? localBase(from) : treeAt(other, ['services', from]);
          if (base === undefined) {
            const message = `cannot extend service "${from}": it is not defined, or it extends itself`;
            this.#report({ severity: 'error', ...at, message });
          }
          limitedAt(at, () =>
            this.#budget.spend(file === undefined && base !== undefined ? sizeOf(base) : 0),
          );
          return base;
        };
        const localBase = (from: string): Tree | undefined =>
          [...chain, name].includes(from) ? undefined : extended(from, [...chain, name]);
        const base = hasExtends ? baseOf(parseExtends(directive)) : undefined;
        const own =
          hasExtends && base !== undefined ? withEntries(service, [['extends', undefined]]) : service;
        const layers = [treeAt(below, ['services', name]), base, own].filter((layer) => layer !== undefined);
        resolved.set(
          name,
          layers.reduce<Tree | undefined>(
            (merged, layer) => mergeTrees(merged ?? nullTree(layer.place), layer, ['services', name]),
            undefined,
          ),
        );
      }
      return resolved.get(name);
    };
    const all = entriesOf(services)
      .filter(([name, { value }]) => (only ?? name) === name && childOf(value, 'extends') !== undefined)
      // The result already contains the service of earlier files.
      .map(([name, { value }]): [string, Tree] => [
        name,
        { ...(extended(name, []) ?? value), mark: 'override' },
      ]);
    return withEntries(root, [['services', withEntries(services, all)]]);
  }

  /** Returns the merged objects of all files that a document includes. */
  #included(root: Tree, scope: Scope): Tree {
    const directives = childOf(root, 'include');
    if (directives === undefined || isNull(directives)) {
      return nullTree(root.place);
    }
    return (directives.kind === 'list' ? directives.items : [directives])
      .map((directive, index) => this.#include(directive, ['include', index], scope))
      .reduce<Tree>((merged, part) => this.#mergeIncluded(merged, part), mapTree(new Map(), root.place));
  }

  #include(
    directive: Tree,
    path: DocumentPath,
    { folder, variables }: { readonly folder: string; readonly variables: Variables },
  ): Tree | undefined {
    const at = { path, place: directive.place };
    const named = directive.kind === 'map' ? childOf(directive, 'path') : directive;
    const files = (named?.kind === 'list' ? named.items : [named]).flatMap(
      (file) => scalarOf(file)?.text ?? [],
    );
    if (files.length === 0) {
      this.#report({
        severity: 'error',
        ...at,
        message: 'path is required; set it to the Compose file to include',
      });
    }
    const [first = ''] = files;
    const own = scalarOf(childOf(directive, 'project_directory'))?.text ?? folderOf(first);
    const projectDirectory = pathFrom(folder, own === '' ? '.' : own);
    const envFiles = childOf(directive, 'env_file');
    const values = new Map<string, string>();
    for (const item of envFiles?.kind === 'list' ? envFiles.items : [envFiles]) {
      const file = scalarOf(item)?.text;
      const name = file === undefined ? pathFrom(projectDirectory, '.env') : pathFrom(folder, file);
      if (!this.#loadEnvFile(name, { values, variables, at }) && file !== undefined) {
        this.#report({
          severity: 'warning',
          ...at,
          isDangerous: true,
          message: `env_file "${name}" was not found, so its variables are not set`,
        });
      }
    }
    const all = limitedAt(at, () => this.#withDefaults(variables, values));
    return files.reduce<Tree | undefined>(
      (below, file) =>
        this.#readFile({ path: pathFrom(folder, file), folder: projectDirectory, variables: all, below }, at),
      undefined,
    );
  }

  #withDefaults(variables: Variables, defaults: ReadonlyMap<string, string>): Variables {
    if (defaults.size === 0) {
      return variables;
    }
    this.#budget.spend(VALUE_SIZE * Object.keys(variables).length);
    return { ...Object.fromEntries(defaults), ...variables };
  }

  /** Adds the default variables of an included file to `values`. Returns false if the env file is missing. */
  #loadEnvFile(
    name: string,
    { values, variables, at }: { values: Map<string, string>; variables: Variables; at: Reference },
  ): boolean {
    const bytes = this.#files.read(name);
    if (bytes === undefined) {
      return false;
    }
    const file = readEnvFile(name, bytes, {
      at,
      severity: 'warning',
      report: this.#report,
      budget: this.#budget,
      valueOf: (key) => ownValue(variables, key),
      fallback: (key) => values.get(key),
    });
    file.values.forEach((value, key) => values.set(key, value));
    return true;
  }

  /** Adds the objects of an included file. Where two files define one, the settings of the first take precedence. */
  #mergeIncluded(root: Tree, part: Tree | undefined): Tree {
    if (root.kind !== 'map' || part === undefined) {
      return root;
    }
    const kinds = ['services', 'networks', 'volumes', 'secrets', 'configs'];
    const changes = kinds.flatMap((kind): [string, Tree][] => {
      const [own, added] = [childOf(root, kind), childOf(part, kind)];
      if (added?.kind !== 'map') {
        return [];
      }
      const merged = entriesOf(added).map(([name, { keyPlace, value }]): [string, Tree] => {
        const existing = childOf(own, name);
        if (existing === undefined || isNull(existing) || fingerprintOf(existing) === fingerprintOf(value)) {
          return [name, value];
        }
        const message = `two included files define ${name}, so the definitions are merged; rename one to keep both`;
        this.#report({
          severity: 'warning',
          path: [kind, name],
          place: keyPlace,
          isDangerous: true,
          message,
        });
        return [name, mergeTrees(value, existing, [kind, name])];
      });
      return [[kind, own?.kind === 'map' ? withEntries(own, merged) : added]];
    });
    return withEntries(root, changes);
  }
}
