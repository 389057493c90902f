import { YAMLMap, YAMLSeq, isSeq, type Document } from 'yaml';

import type { SecretReference, ServiceSpec } from '@skep/model';
import { projectOfName, qualifiedName } from '@skep/model/project-names';

import { formatSize } from '../export/format.ts';
import { declaredName, keyInStack } from '../specs/names.ts';
import { referencesIn, variablesIn } from '../text/substitute.ts';
import { ServiceEditor, literal } from './service-editor.ts';
import { YamlEditor, mapOf, plainOf, scalarOf, textOf, type Path } from './yaml-editor.ts';

export interface ServiceChange {
  readonly before: ServiceSpec;
  readonly after: ServiceSpec;
}

export interface ComposeEdit {
  readonly stack: string;
  /** The Compose file, with line feeds. Several documents are merged like several files. */
  readonly source: string;
  /** Only the image, variables, secrets, service labels, replicas, CPU and memory are compared. */
  readonly changes: readonly ServiceChange[];
  /** New values of secrets, by their name in the cluster. */
  readonly secrets?: ReadonlyMap<string, string>;
}

export interface EditedCompose {
  readonly source: string;
  /** The interpolation variables that get a new value. */
  readonly variables: Readonly<Record<string, string>>;
  /** The services with a change that the file does not express, such as the removal of a value that it does not set. */
  readonly unmatched: readonly string[];
  /** The secrets with a new value that the file does not define, such as external ones. */
  readonly externalSecrets: readonly string[];
}

type Values = ReadonlyMap<string, string | undefined>;

const cpusOf = (nanos: number | undefined): number | undefined => nanos && nanos / 1e9;
const resource = (path: string): Path => ['deploy', 'resources', ...path.split('.')];

/** The single values of a service, each with the keys that can set it. */
const FIELDS: readonly (readonly [readonly Path[], (spec: ServiceSpec) => number | string | undefined])[] = [
  [[['image']], ({ task }) => task.container.image],
  [
    [['deploy', 'replicas'], ['scale']],
    ({ mode }) => (mode.type === 'replicated' ? mode.replicas : undefined),
  ],
  [[resource('limits.cpus'), ['cpus']], ({ task }) => cpusOf(task.resources?.limits?.nanoCpus)],
  [[resource('limits.memory'), ['mem_limit']], ({ task }) => formatSize(task.resources?.limits?.memoryBytes)],
  [[resource('reservations.cpus')], ({ task }) => cpusOf(task.resources?.reservations?.nanoCpus)],
  [
    [resource('reservations.memory'), ['mem_reservation']],
    ({ task }) => formatSize(task.resources?.reservations?.memoryBytes),
  ],
];

const variablesOf = ({ task }: ServiceSpec): Values =>
  new Map(task.container.env?.map((entry) => [entry.replace(/=.*/s, ''), entry.replace(/^[^=]*=?/, '')]));
const labelsOf = ({ labels = {} }: ServiceSpec): Values => new Map(Object.entries(labels));
const secretsOf = ({ task }: ServiceSpec): ReadonlyMap<string, SecretReference> =>
  new Map(task.container.secrets?.map((secret) => [secret.file.name, secret]));

/** Returns the entries that differ, with their new values. */
function changed<T>(
  { before, after }: ServiceChange,
  read: (spec: ServiceSpec) => ReadonlyMap<string, T>,
): [string, T | undefined][] {
  const [old, next] = [read(before), read(after)];
  return [...new Set([...next.keys(), ...old.keys()])]
    .filter((key) => JSON.stringify(old.get(key)) !== JSON.stringify(next.get(key)))
    .map((key) => [key, next.get(key)]);
}

/** Returns the variable of a text that is exactly `$NAME`, `${NAME}`, or `${NAME}` with a default or an error message. */
function soleVariableOf(text: string): string | undefined {
  const [first] = referencesIn(text);
  const isSole = /^\$[^$]/.test(text) && first?.end === text.length && first.operator?.endsWith('+') !== true;
  return isSole ? first.name : undefined;
}

/**
 * Writes changes of service specs into a Compose file. All other lines stay as they are.
 * @throws Error if the file is not valid YAML, or has a layout that cannot be edited.
 */
export function editCompose({ stack, source, changes, secrets = new Map() }: ComposeEdit): EditedCompose {
  const editor = new ComposeEditor(stack, source);
  const unmatched = changes.filter((change) => !editor.editService(change)).map(({ after }) => after.name);
  const externalSecrets = [...secrets]
    .filter(([name, value]) => !editor.setSecretValue(name, value))
    .map(([name]) => name);
  return {
    source: editor.yaml.print(),
    variables: Object.fromEntries(editor.variables),
    unmatched,
    externalSecrets,
  };
}

class ComposeEditor {
  readonly yaml: YamlEditor;
  readonly variables = new Map<string, string>();
  readonly #stack: string;
  /** The resolved content, in which a shared value appears once for each use. */
  readonly #content: string;

  constructor(stack: string, source: string) {
    this.yaml = new YamlEditor(source);
    this.#stack = stack;
    this.#content = ['services', 'secrets', 'configs', 'volumes', 'networks']
      .map((section) => this.#fingerprint([section]))
      .join();
  }

  #fingerprint(path: Path): string {
    return this.yaml.documents.map((document) => this.yaml.fingerprint(this.yaml.get(document, path))).join();
  }

  /** Returns whether the file expresses the change. */
  editService(change: ServiceChange): boolean {
    const key = keyInStack(this.#stack, change.after.name) ?? '';
    const service = new ServiceEditor(this.yaml, key);
    if (!service.exists) {
      return false;
    }
    const state = (): string => `${String(this.variables.size)} ${this.#fingerprint(['services', key])}`;
    const before = state();
    const restore = this.yaml.hasAliases
      ? this.yaml.documents.map((document) => this.#protectOthers(document, key))
      : [];
    const results = [
      ...changed(change, variablesOf).map(([name, value]) => this.#setVariable(service, name, value)),
      ...changed(change, labelsOf).map(([label, value]) => service.setLabel(label, value)),
      ...FIELDS.filter(([, read]) => read(change.before) !== read(change.after)).map(([paths, read]) =>
        service.setField(paths, read(change.after)?.toString()),
      ),
      ...changed(change, secretsOf).map(([target, secret]) =>
        service.setSecret(target, secret && this.#secretItem(secret)),
      ),
    ];
    restore.forEach((run) => run());
    return results.every(Boolean) && state() !== before;
  }

  /** Other services can refer to this one through an anchor. The returned function gives them their former values. */
  #protectOthers(document: Document, key: string): () => void {
    const others = [...this.yaml.entriesOf(this.yaml.get(document, ['services']))]
      .filter(([name]) => name !== key)
      .map(([name, node]) => [['services', name], this.yaml.entriesOf(this.yaml.copy(node))] as const);
    return () => {
      for (const [path, former] of others) {
        for (const [field, node] of this.yaml.entriesOf(this.yaml.get(document, path))) {
          former.set(field, former.get(field) ?? (isSeq(node) ? new YAMLSeq() : new YAMLMap()));
        }
        former.forEach((node, field) => this.yaml.set(document, [...path, field], node));
      }
    };
  }

  /** A value that comes from an interpolation variable stays out of the file, unless another value uses that variable. */
  #setVariable(service: ServiceEditor, name: string, value: string | undefined): boolean {
    const slot = service.variable(name);
    const variable = slot && (slot.text === undefined ? name : soleVariableOf(slot.text));
    // An empty variable would get the default of `${NAME:-default}`.
    if (variable === undefined || value === undefined || value === '' || this.#usesOf(variable) !== 1) {
      return service.setVariable(name, value);
    }
    this.variables.set(variable, value);
    return true;
  }

  /** Counts the references, and the entries of `environment` that have this name and no value. */
  #usesOf(variable: string): number {
    const bare = [':null', ',', ']'].map((end) => this.#content.split(`"${variable}"${end}`).length - 1);
    const references = variablesIn(this.#content).filter((each) => each === variable);
    return bare.reduce((sum, count) => sum + count, references.length);
  }

  #declarationsOf(
    name: string,
  ): { readonly document: Document; readonly key: string; readonly isExternal: boolean }[] {
    const project = projectOfName(this.#stack, () => true);
    return this.yaml.documents.flatMap((document) =>
      [...this.yaml.entriesOf(this.yaml.get(document, ['secrets']))].flatMap(([key, node]) => {
        const fields = this.yaml.entriesOf(node);
        const isExternal = fields.has('external') && textOf(fields.get('external')) !== 'false';
        const explicit = textOf(
          fields.get('name') ?? this.yaml.entriesOf(fields.get('external')).get('name'),
        );
        const declared = declaredName(this.#stack, key, {
          external: { isExternal },
          ...(explicit && { name: explicit }),
        });
        return [declared, qualifiedName(project, declared)].includes(name)
          ? [{ document, key, isExternal }]
          : [];
      }),
    );
  }

  /** Returns the entry of a service's `secrets`, and declares the secret as external if the file lacks it. */
  #secretItem({ secretName, file: { name: target, uid, gid, mode } }: SecretReference): unknown {
    const source = this.#declarationsOf(secretName)[0]?.key ?? this.#declareExternal(secretName);
    const fields = {
      ...(target !== source && { target: scalarOf(literal(target)) }),
      ...(uid !== '0' && { uid: scalarOf(uid) }),
      ...(gid !== '0' && { gid: scalarOf(gid) }),
      ...(mode !== 0o444 && { mode: plainOf(`0${mode.toString(8)}`) }),
    };
    return Object.keys(fields).length === 0
      ? scalarOf(source)
      : mapOf({ source: scalarOf(source), ...fields });
  }

  #declareExternal(name: string): string {
    const { documents } = this.yaml;
    const has = (path: Path) => (document: Document) => this.yaml.get(document, path) !== undefined;
    let key = name;
    while (documents.some(has(['secrets', key]))) {
      key += '_external';
    }
    const external = plainOf('true');
    const document = documents.find(has(['secrets'])) ?? documents.find(has(['services']));
    if (document === undefined) {
      throw new Error('the Compose file has no services');
    }
    this.yaml.set(
      document,
      ['secrets', key],
      mapOf({ external, ...(key !== name && { name: scalarOf(name) }) }),
    );
    return key;
  }

  /** Returns false unless the file supplies the value of the secret. */
  setSecretValue(name: string, value: string): boolean {
    const declarations = this.#declarationsOf(name);
    const sources = declarations.flatMap(({ document, key }) =>
      ['file', 'environment', 'content'].flatMap((field) => {
        const path = ['secrets', key, field];
        const text = textOf(this.yaml.get(document, path));
        return text === undefined ? [] : [{ document, path, field, text }];
      }),
    );
    const last = sources.at(-1);
    if (last === undefined || declarations.some(({ isExternal }) => isExternal)) {
      return false;
    }
    const variable = last.field === 'environment' ? last.text : soleVariableOf(last.text);
    if (variable !== undefined && last.field !== 'file') {
      this.variables.set(variable, value);
      return true;
    }
    this.yaml.set(last.document, last.path.with(-1, 'content'), scalarOf(literal(value)));
    sources
      .filter(({ field }) => field === 'file')
      .forEach(({ document, path }) => this.yaml.remove(document, path));
    return true;
  }
}
