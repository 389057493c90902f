import { settingHelpOf } from '@skep/model/setting-help';
import { PLACEHOLDER, type Setting, type SettingNode } from '@skep/model/settings';

import { keyHelp } from '../shape/key-help-en.ts';
import { completionsAt } from '../shape/key-tree.ts';
import { SETTING_ROOTS } from '../tree/setting-nodes.ts';

const SCALAR = { type: ['string', 'number', 'boolean'] };
const VARIABLE = { type: 'string', pattern: '\\$' };

const mapping = (keywords: object): object => ({ type: ['object', 'null'], ...keywords });

function formsOf({ type: { kind, words } }: Setting): object[] {
  const list = [{ type: ['string', 'number'] }, { type: 'array', items: SCALAR }];
  return {
    boolean: [{ type: 'boolean' }, { enum: words }, VARIABLE],
    choice: [{ enum: words }, VARIABLE],
    count: [
      { type: 'integer', minimum: 1 },
      { type: 'string', pattern: '^\\d+$|\\$' },
    ],
    duration: [{ type: 'string' }, { const: 0 }],
    usage: [{ type: ['string', 'number'] }],
    bytes: [{ type: ['string', 'integer'] }],
    text: [SCALAR],
    command: list,
    list,
  }[kind];
}

function schemaOf({ label, setting, children }: SettingNode, help: Readonly<Record<string, string>>): object {
  const entries = [...children].map(([key, child]) => [key, schemaOf(child, help)] as const);
  const properties = Object.fromEntries(entries.filter(([key]) => !PLACEHOLDER.test(key)));
  const group = mapping({
    properties,
    ...(children.has('domain') && { patternProperties: { '^domain-[a-z0-9-]+$': properties['domain'] } }),
    additionalProperties: entries.find(([key]) => PLACEHOLDER.test(key))?.[1] ?? false,
  });
  return setting === undefined
    ? group
    : {
        description: help[label],
        anyOf: [...formsOf(setting), children.size > 0 ? group : { type: 'null' }],
      };
}

/** Returns a JSON Schema for Compose files that describes `x-skep` and allows all other keys. */
export function settingsSchema(): object {
  const sections = [...SETTING_ROOTS].map(([section, root]) => {
    const object = mapping({ properties: { 'x-skep': schemaOf(root, settingHelpOf('en')) } });
    return [section, mapping({ additionalProperties: object })] as const;
  });
  const stackKeys = completionsAt(['x-skep']).keys.map(({ key, name, holds }) => {
    const { words } = completionsAt(['x-skep', key]);
    const anyOf = holds === 'map' ? [mapping({ additionalProperties: SCALAR })] : [{ enum: words }, VARIABLE];
    return [key, { description: keyHelp[name], anyOf }] as const;
  });
  const stack = mapping({ properties: Object.fromEntries(stackKeys), additionalProperties: false });
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'Skep settings in a Compose file',
    ...mapping({ properties: { 'x-skep': stack, ...Object.fromEntries(sections) } }),
  };
}
