import { parseArgs } from 'node:util';

import { closest } from '@skep/kernel';

import { OPTIONS } from './options.ts';
import { normalizeOptionName, type RawSetting, type RawSettings, type OptionName } from './raw-settings.ts';

/** Parses the command line and reports unknown or malformed flags. Values are validated later. */
export function readFlags(args: readonly string[]): RawSettings {
  const { tokens } = parseArgs({
    args: [...args],
    options: OPTIONS,
    strict: false,
    allowPositionals: true,
    tokens: true,
  });
  const settings = new Map<OptionName, RawSetting>();
  const problems: string[] = [];
  for (const token of tokens) {
    if (token.kind === 'positional') {
      problems.push(
        `${JSON.stringify(token.value)}: unexpected argument; swarmd accepts only flags, such as --log-level=info`,
      );
    } else if (token.kind === 'option') {
      const problem = validateFlag(token);
      if (problem === undefined) {
        const name = token.name as OptionName;
        settings.set(name, mergeFlag(settings.get(name), token.rawName, token.value));
      } else {
        problems.push(problem);
      }
    }
  }
  return { settings: [...settings.values()], problems };
}

interface FlagToken {
  readonly name: string;
  readonly rawName: string;
  readonly value?: string | undefined;
  readonly inlineValue?: boolean | undefined;
}

function validateFlag({ name, rawName, value, inlineValue }: FlagToken): string | undefined {
  if (!Object.hasOwn(OPTIONS, name)) {
    return `${rawName}: unknown flag${suggestFlag(name)}`;
  }
  if (OPTIONS[name as OptionName].type === 'boolean') {
    return value === undefined ? undefined : `${rawName}: does not accept a value`;
  }
  const isNextFlag = inlineValue !== true && value?.startsWith('--') === true;
  return value === undefined || isNextFlag ? `${rawName}: requires a value: ${rawName}=VALUE` : undefined;
}

/** Appends to a repeatable flag. For other flags, the last value wins. */
function mergeFlag(earlier: RawSetting | undefined, flag: string, value: string | undefined): RawSetting {
  const name = flag.slice(2) as OptionName;
  if (!('multiple' in OPTIONS[name]) || value === undefined) {
    return { name, value: value ?? true, locations: [flag] };
  }
  const before = Array.isArray(earlier?.value) ? (earlier.value as readonly string[]) : [];
  return { name, value: [...before, value], locations: [...(earlier?.locations ?? []), flag] };
}

function suggestFlag(name: string): string {
  const similar = Object.hasOwn(OPTIONS, normalizeOptionName(name))
    ? [normalizeOptionName(name)]
    : closest(normalizeOptionName(name), Object.keys(OPTIONS));
  return similar.length === 0
    ? '; see swarmd --help'
    : `; did you mean ${similar.map((each) => `--${each}`).join(' or ')}?`;
}
