import { ALL_SETTINGS } from './registry.ts';
import { targetsOf, type LabelTarget, type Setting } from './setting.ts';

export const PLACEHOLDER = /[A-Z]+$/;

/** The registry as a tree, with one level per segment of a label. This is the structure of `x-skep`. */
export interface SettingNode {
  readonly label: string;
  readonly setting: Setting | undefined;
  /** The child for a `valueKey` has the label of its parent. */
  readonly children: Map<string, SettingNode>;
}

function nodeOf(label: string): SettingNode {
  const setting = ALL_SETTINGS.get(label);
  const leaf: SettingNode = { label, setting, children: new Map() };
  return setting?.valueKey === undefined ? leaf : { ...leaf, children: new Map([[setting.valueKey, leaf]]) };
}

export const settingsOn = (target?: LabelTarget): [label: string, setting: Setting][] =>
  [...ALL_SETTINGS].filter(([, setting]) => target === undefined || targetsOf(setting).includes(target));

export function settingTreeOf(target?: LabelTarget): SettingNode {
  const root = nodeOf('skep');
  for (const [label] of settingsOn(target)) {
    let parent = root;
    for (const key of label.split('.').slice(1)) {
      const child = parent.children.get(key) ?? nodeOf(`${parent.label}.${key}`);
      parent.children.set(key, child);
      parent = child;
    }
  }
  return root;
}

/** Returns the child for a key, which may name a route or fill a placeholder. */
export function childNodeOf({ children }: SettingNode, key: string): SettingNode | undefined {
  return (
    children.get(key.replace(/^domain-[^.]*$/, 'domain')) ??
    [...children.values()].find(({ label }) => PLACEHOLDER.test(label))
  );
}
