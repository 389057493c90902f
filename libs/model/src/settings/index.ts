export {
  declaredLabelOf,
  findSetting,
  isEnforced,
  labelProblems,
  readSetting,
  settingGroupOf,
  settingNameOf,
  settingText,
  settingValue,
  similarLabels,
  volumeLabelError,
} from './labels.ts';
export { CONCURRENCY_POLICIES, SETTINGS } from './registry.ts';
export { targetsOf, type LabelTarget, type Setting } from './setting.ts';
export { PLACEHOLDER, childNodeOf, settingTreeOf, settingsOn, type SettingNode } from './tree.ts';
