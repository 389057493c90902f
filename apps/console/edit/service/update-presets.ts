import type { OPTION_GROUPS } from './spec-options.ts';

type UpdateValues = Readonly<Record<keyof typeof OPTION_GROUPS.update, string>>;

const DEFAULTS: UpdateValues = {
  updateParallelism: '',
  updateDelay: '',
  updateOrder: '',
  updateMonitor: '',
  updateFailure: '',
  updateRatio: '',
};

/** Common update policies. Selecting one fills in the fields of the policy. */
export const UPDATE_PRESETS = {
  careful: {
    ...DEFAULTS,
    updateParallelism: '1',
    updateDelay: '10s',
    updateOrder: 'start-first',
    updateMonitor: '30s',
    updateFailure: 'rollback',
  },
  balanced: DEFAULTS,
  fast: {
    ...DEFAULTS,
    updateParallelism: '0',
    updateOrder: 'start-first',
    updateMonitor: '5s',
    updateFailure: 'pause',
  },
} satisfies Readonly<Record<string, UpdateValues>>;

export type UpdatePreset = keyof typeof UPDATE_PRESETS;

export const PRESET_NAMES = Object.keys(UPDATE_PRESETS) as UpdatePreset[];

export function presetOf(values: UpdateValues): UpdatePreset | 'custom' {
  const keys = Object.keys(DEFAULTS) as (keyof UpdateValues)[];
  const matches = (name: UpdatePreset) => keys.every((key) => values[key] === UPDATE_PRESETS[name][key]);
  return PRESET_NAMES.find(matches) ?? 'custom';
}
