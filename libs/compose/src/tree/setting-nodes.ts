import { childNodeOf, settingTreeOf, type SettingNode } from '@skep/model/settings';

import type { DocumentPath } from '../diagnostics/diagnostics.ts';

/** The sections whose objects can have `x-skep`, with their settings. */
export const SETTING_ROOTS: ReadonlyMap<string, SettingNode> = new Map([
  ['services', settingTreeOf('service')],
  ['volumes', settingTreeOf('volume')],
  ['secrets', settingTreeOf('secret')],
]);

/** Returns the setting or group at a path such as `services.web.x-skep.domain`. */
export function settingNodeAt([section, , key, ...rest]: DocumentPath): SettingNode | undefined {
  const root = key === 'x-skep' ? SETTING_ROOTS.get(String(section)) : undefined;
  return rest.reduce((node, step) => node && childNodeOf(node, String(step)), root);
}
