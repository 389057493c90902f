import { closest } from '@skep/kernel/closest';
import {
  PLACEHOLDER,
  declaredLabelOf,
  settingsOn,
  type LabelTarget,
  type SettingNode,
} from '@skep/model/settings';

import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import { settingNodeAt } from '../tree/setting-nodes.ts';
import { composeFile } from './compose-file.ts';
import type { KeyNote, Shape } from './shapes.ts';

export { helpOn, type KeyHelp } from './key-help.ts';

/** A Compose key for editors, derived from the parser's shapes. */

export interface KeyView {
  readonly key: string;
  /** The name in the manual and the help texts, such as `services.deploy.replicas`. */
  readonly name: string;
  readonly isRequired: boolean;
  /** The usual type of its value. */
  readonly holds: 'value' | 'list' | 'map';
  /** How a cluster treats the key, if that differs from Docker Compose. */
  readonly effect: KeyNote['effect'] | undefined;
}

/** The keys and values that are valid at a path of a Compose file. */
export interface Completions {
  readonly keys: readonly KeyView[];
  /** The allowed values, for an enumeration. */
  readonly words: readonly string[];
}

/** A shape with the name of its level. */
interface Step {
  readonly shape: Shape<unknown>;
  readonly name: string;
}

/** The required keys. key-tree.test.ts checks each against the parser. */
const REQUIRED: ReadonlySet<string> = new Set([
  'services',
  'services.image',
  'services.ports.target',
  'services.volumes.target',
  'services.secrets.source',
  'services.configs.source',
]);

/** Expands a union shape into its alternatives. */
function unfold({ shape, name }: Step): readonly Step[] {
  const { held = [], by } = shape.inside ?? {};
  return by === 'kind' ? held.flatMap((inner) => unfold({ shape: inner, name })) : [{ shape, name }];
}

function descend({ shape, name }: Step, step: string | number): readonly Step[] {
  const { keys = {}, held = [], by } = shape.inside ?? {};
  if (by === (typeof step === 'number' ? 'index' : 'name')) {
    return held.map((inner) => ({ shape: inner, name }));
  }
  const inner = typeof step === 'string' && Object.hasOwn(keys, step) ? keys[step] : undefined;
  return inner === undefined ? [] : [{ shape: inner, name: nameOf(name, String(step)) }];
}

const nameOf = (level: string, key: string): string => (level === '' ? key : `${level}.${key}`);

function stepsAt(path: DocumentPath): readonly Step[] {
  return path.reduce<readonly Step[]>(
    (steps, step) => steps.flatMap((candidate) => descend(candidate, step).flatMap(unfold)),
    unfold({ shape: composeFile, name: '' }),
  );
}

function valueTypeOf(shape: Shape<unknown>): KeyView['holds'] {
  const [first] = unfold({ shape, name: '' });
  const { keys, by } = first?.shape.inside ?? {};
  return by === 'index' ? 'list' : keys !== undefined || by === 'name' ? 'map' : 'value';
}

function keysOf({ shape, name: level }: Step): readonly KeyView[] {
  const { keys = {}, notes = {} } = shape.inside ?? {};
  return Object.entries(keys).map(([key, inner]) => {
    const name = nameOf(level, key);
    const note = Object.hasOwn(notes, key) ? notes[key] : undefined;
    // An effect that depends on the value does not apply to the key itself.
    const effect = note?.isValueDependent === true ? undefined : note?.effect;
    return { key, name, isRequired: REQUIRED.has(name), holds: valueTypeOf(inner), effect };
  });
}

const LABEL_TARGETS: ReadonlyMap<string, LabelTarget> = new Map([
  ['services.deploy.labels', 'service'],
  ['services.labels', 'container'],
  ['volumes.labels', 'volume'],
  ['secrets.labels', 'secret'],
]);

/** Returns the setting or group at a path under `x-skep` or in a mapping of labels. */
function settingAt(path: DocumentPath): SettingNode | undefined {
  const target = LABEL_TARGETS.get(path.toSpliced(1, 1).join('.'));
  if (target !== undefined) {
    const leaves = settingsOn(target).map(([label, setting]): [string, SettingNode] => [
      label,
      { label, setting, children: new Map() },
    ]);
    return { label: '', setting: undefined, children: new Map(leaves) };
  }
  return path.at(-2) === 'labels'
    ? settingAt(path.slice(0, -1))?.children.get(declaredLabelOf(String(path.at(-1))))
    : settingNodeAt(path);
}

function settingView(key: string, { label, children }: SettingNode): KeyView {
  return {
    key,
    name: label,
    isRequired: false,
    holds: children.size > 0 ? 'map' : 'value',
    effect: undefined,
  };
}

/** Returns the completions at a path. Empty for an invalid path or a free-form value. */
export function completionsAt(path: DocumentPath): Completions {
  const node = settingAt(path);
  if (node !== undefined) {
    const keys = [...node.children].flatMap(([key, child]) =>
      PLACEHOLDER.test(key) ? [] : settingView(key, child),
    );
    return { keys, words: node.setting?.type.words ?? [] };
  }
  const steps = stepsAt(path);
  return {
    keys: steps.flatMap(keysOf),
    words: [...new Set(steps.flatMap(({ shape }) => shape.inside?.words ?? []))].filter(
      (word) => word !== '',
    ),
  };
}

/** Returns the last key of a path. Undefined for user-defined names and unknown keys. */
export function keyAt(path: DocumentPath): KeyView | undefined {
  const key = path.at(-1);
  const node = settingAt(path);
  const listed = completionsAt(path.slice(0, -1)).keys.find((candidate) => candidate.key === key);
  return listed ?? (node && settingView(String(key), node));
}

/** Suggests corrections for a mistyped key. Empty for a valid key. */
export function suggestKeys(path: DocumentPath): readonly string[] {
  const key = String(path.at(-1));
  const valid = completionsAt(path.slice(0, -1)).keys.map((candidate) => candidate.key);
  return keyAt(path) !== undefined || key.startsWith('x-') ? [] : closest(key, valid);
}

/** Returns all Compose keys, without duplicates. */
export function allKeys(): readonly KeyView[] {
  const found = new Map<string, KeyView>();
  const visit = (step: Step): void => {
    for (const view of keysOf(step)) {
      found.set(view.name, view);
    }
    const { keys = {}, held = [] } = step.shape.inside ?? {};
    held.forEach((shape) => visit({ shape, name: step.name }));
    Object.entries(keys).forEach(([key, shape]) => visit({ shape, name: nameOf(step.name, key) }));
  };
  visit({ shape: composeFile, name: '' });
  return [...found.values()];
}
