import { SwarmError } from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';
import { PLACEHOLDER, settingGroupOf, settingNameOf, settingsOn, type Setting } from '@skep/model/settings';

import type { Command } from '../command.ts';

interface SettingFlag extends Setting {
  readonly label: string;
  readonly name: string;
  /** The value that removes the label. `false` is the flag's `--no-` form. */
  readonly removal: string | false;
}

function flagsOf(...groups: (string | undefined)[]): SettingFlag[] {
  return settingsOn('service')
    .filter(([label]) => groups.includes(settingGroupOf(label)) && !PLACEHOLDER.test(label))
    .filter(([, { composeKey }]) => composeKey === undefined)
    .map(([label, setting]) => ({
      ...setting,
      label,
      name: settingNameOf(label).replaceAll('.', '-'),
      removal: setting.type.kind === 'boolean' && setting.default !== 'false' ? 'default' : false,
    }));
}

/** Domains have list flags, and autoscaling has a subcommand. */
export const SERVICE_FLAGS = flagsOf(undefined, 'schedule');
export const AUTOSCALE_FLAGS: SettingFlag[] = flagsOf('autoscale').map((flag) => ({
  ...flag,
  name: flag.name.replace('autoscale-', ''),
  removal: 'off',
}));

export function addSettingFlags(command: Command, flags: readonly SettingFlag[]): Command {
  for (const { name, label, type, help, removal, valueKey, default: fallback } of flags) {
    const isSwitch = type.kind === 'boolean' && removal === false;
    const choices = [...(removal === false ? [] : [removal]), ...(type.words ?? [])].join('|');
    const value =
      type.kind === 'boolean' || type.kind === 'choice'
        ? choices
        : type.kind === 'text'
          ? (valueKey ?? 'text')
          : type.kind.replace('list', 'text');
    const hasDefault = fallback !== undefined && !isSwitch;
    command.option(
      isSwitch ? `--${name}` : `--${name} <${value}>`,
      hasDefault ? `${help} (default: ${fallback})` : help,
    );
    if (removal === false && !hasDefault && (valueKey === undefined || settingGroupOf(label) === undefined)) {
      command.option(`--no-${name}`, `remove the label ${label}`);
    }
  }
  return command;
}

/** Returns the labels of the given flags as a merge patch, in which null removes a label. */
export function labelPatchOf(options: object, flags: readonly SettingFlag[]): Record<string, string | null> {
  const patch: Record<string, string | null> = {};
  for (const [key, value] of Object.entries(options)) {
    const flag = flags.find(({ name }) => name === key.replace(/[A-Z]/g, '-$&').toLowerCase());
    if (flag === undefined || value === undefined) {
      continue;
    }
    const parsed = flag.type.parse(String(value));
    if (!parsed.ok && value !== flag.removal) {
      throw new SwarmError('invalid_argument', `--${flag.name} ${parsed.error.message}`);
    }
    patch[flag.label] = value === flag.removal ? null : String(value);
  }
  return patch;
}

export function applySettingFlags(spec: ServiceSpec, options: object): ServiceSpec {
  const patch = labelPatchOf(options, SERVICE_FLAGS);
  const labels = Object.entries({ ...spec.labels, ...patch }).filter(
    (label): label is [string, string] => label[1] !== null,
  );
  return Object.keys(patch).length === 0 ? spec : { ...spec, labels: Object.fromEntries(labels) };
}
