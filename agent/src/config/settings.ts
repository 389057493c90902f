import type { z } from 'zod';

import { withoutCredentials } from '@skep/io/proxy';
import { describeLogDriverProblem, logDriverProblem } from '@skep/model';

import { Flags, OPTIONS, parsePairs } from './options.ts';
import { isSetting, type RawSetting, type RawSettings, type OptionName } from './raw-settings.ts';

export type FlagValues = z.infer<typeof Flags>;

/** The merged and validated settings. */
export interface Settings {
  /** Undefined if there are errors. */
  readonly values: FlagValues | undefined;
  /** Error messages, each with the location, the value and the expected format. */
  readonly problems: readonly string[];
  /** The source of each setting that is not a default. */
  readonly origins: ReadonlyMap<string, string>;
}

/** Mutually exclusive settings. A flag for one of them overrides the other one in the file. */
const EXCLUSIVE: Readonly<Partial<Record<OptionName, OptionName>>> = {
  'database-url': 'no-database',
  'no-database': 'database-url',
};

/** Merges flags over the configuration file and validates the result. */
export function mergeSettings(flags: RawSettings, file: RawSettings): Settings {
  const flagged = new Set<string>(flags.settings.flatMap(({ name }) => [name, EXCLUSIVE[name] ?? name]));
  const merged = [...file.settings.filter(({ name }) => !flagged.has(name)), ...flags.settings];
  const byName = new Map<string, RawSetting>(merged.map((each) => [each.name, each]));
  const checked = Flags.safeParse(Object.fromEntries(merged.map(({ name, value }) => [name, value])));
  const problems = [...flags.problems, ...file.problems];
  const reported = new Set<string>();
  for (const { path, message } of checked.error?.issues ?? []) {
    const [name = '', index = 0] = path as [string?, number?];
    const location = byName.get(name)?.locations[index] ?? name;
    const value = byName.get(name)?.value;
    const item = Array.isArray(value) ? (value as readonly string[])[index] : value;
    const shown = JSON.stringify(typeof item === 'string' ? withoutPasswords(name, item) : item);
    // Report only the first error for each value.
    if (!reported.has(`${name} ${String(index)}`)) {
      problems.push(`${location} ${shown}: ${message}`);
    }
    reported.add(`${name} ${String(index)}`);
  }
  problems.push(...(checked.data === undefined ? [] : loggingProblems(checked.data, byName)));
  return {
    values: problems.length === 0 ? checked.data : undefined,
    problems,
    origins: new Map(
      merged.map(({ name, locations }) => [name, (locations[0] ?? name).replace(/: [\w-]+$/, '')]),
    ),
  };
}

/** The options of a log driver can be checked only together with the driver. */
function loggingProblems(values: FlagValues, byName: ReadonlyMap<string, RawSetting>): string[] {
  const problem = logDriverProblem({ name: values['log-driver'], options: parsePairs(values['log-opt']) });
  if (problem === undefined) {
    return [];
  }
  const index = values['log-opt'].findLastIndex((pair) => pair.startsWith(`${problem.option ?? ''}=`));
  const location = byName.get('log-opt')?.locations[index] ?? byName.get('log-driver')?.locations[0];
  return [`${location ?? 'log-opt'}: ${describeLogDriverProblem(problem)}`];
}

/** Formats the effective settings as a configuration file, with the source of each and without passwords. */
export function describeSettings(values: FlagValues, origins: Settings['origins']): string {
  const lines = Object.keys(OPTIONS)
    .filter(isSetting)
    .map((name) => {
      const value = values[name];
      const list = Array.isArray(value) ? (value as readonly string[]) : undefined;
      const shown = (text: unknown): string => JSON.stringify(withoutPasswords(name, String(text)));
      const text =
        list === undefined
          ? value === undefined
            ? ''
            : typeof value === 'string'
              ? shown(value)
              : String(value)
          : `[${list.map(shown).join(', ')}]`;
      return { setting: `${name}: ${text}`.trimEnd(), origin: origins.get(name) ?? 'default' };
    });
  return lines.map(({ setting, origin }) => `${setting.padEnd(48)} # ${origin}\n`).join('');
}

/** Returns the value of a setting without the credentials in its URL. */
export function withoutPasswords(name: string, text: string): string {
  return name.endsWith('-proxy') || name === 'database-url' || name === 'registry-mirror'
    ? withoutCredentials(text).replace(/(password=)[^&\s]*/gi, '$1***')
    : text;
}
