import { OPTIONS } from './options.ts';

export type OptionName = keyof typeof OPTIONS;

/** Flags that select an action and are not settings. */
const COMMANDS: readonly string[] = ['config', 'check-config', 'help', 'version'];

/** A setting before validation. */
export interface RawSetting {
  readonly name: OptionName;
  readonly value: string | boolean | readonly string[];
  /** The location for error messages, one for each value of a list. */
  readonly locations: readonly string[];
}

/** The settings from one source (flags or file), and its error messages. */
export interface RawSettings {
  readonly settings: readonly RawSetting[];
  readonly problems: readonly string[];
}

export function isSetting(name: string): name is OptionName {
  return Object.hasOwn(OPTIONS, name) && !COMMANDS.includes(name);
}

/** Converts `data_root`, `dataRoot` and `--data-root` to `data-root`. */
export function normalizeOptionName(written: string): string {
  return written
    .replace(/^-+/, '')
    .replace(/([a-z])([A-Z])/g, '$1-$2')
    .replace(/[_\s]+/g, '-')
    .toLowerCase();
}
