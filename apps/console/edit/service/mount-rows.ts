import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import { splitWords } from '@skep/kernel/split-words';
import type { Mount } from '@skep/model';

import { bytesText } from '../changes/value-text.ts';
import { splitPair } from './option-text.ts';
import { parseSizeField } from './unit-fields.ts';

export interface MountRow {
  readonly type: 'volume' | 'bind' | 'tmpfs';
  readonly source: string;
  readonly target: string;
  readonly readOnly: boolean;
  readonly driver?: string;
  /** `key=value` words. */
  readonly driverOptions?: string;
  readonly propagation?: string;
  /** The size of a tmpfs, and the mode of its root in octal. */
  readonly size?: string;
  readonly mode?: string;
  /** The other settings of each type. The form preserves them. */
  readonly volume?: Omit<NonNullable<Mount['volume']>, 'driver'>;
  readonly bind?: Omit<NonNullable<Mount['bind']>, 'propagation'>;
  readonly tmpfs?: Omit<NonNullable<Mount['tmpfs']>, 'sizeBytes' | 'mode'>;
}

const isEmpty = (value: object) => Object.keys(value).length === 0;

function parseMode(text: string): number | undefined {
  return /^[0-7]{1,11}$/.test(text.trim()) ? Number.parseInt(text, 8) : undefined;
}

/** Returns the error of a tmpfs option that cannot be parsed. */
export function tmpfsErrorOf({ type, size = '', mode = '' }: MountRow) {
  if (type === 'tmpfs' && size.trim() !== '' && parseSizeField(size) === undefined) {
    return { code: 'bytes', detail: size.trim() } as const;
  }
  return type === 'tmpfs' && mode.trim() !== '' && parseMode(mode) === undefined
    ? ({ code: 'fileMode', detail: mode.trim() } as const)
    : undefined;
}

/** Converts a row to the settings of its type. Those that the user entered for another type do not apply. */
const SETTINGS: { readonly [Type in MountRow['type']]: (row: MountRow) => NonNullable<Mount[Type]> } = {
  volume: ({ driver = '', driverOptions = '', volume }) => {
    const pairs = splitWords(driverOptions).map((word) => splitPair(word));
    // Options without a driver are for the default one, as with `docker volume create`.
    const name = driver.trim() === '' && pairs.length > 0 ? 'local' : driver.trim();
    const options = pairs.length === 0 ? {} : { options: Object.fromEntries(pairs) };
    return { ...volume, ...(name === '' ? {} : { driver: { name, ...options } }) };
  },
  bind: ({ propagation = '', bind }) => ({ ...bind, ...(propagation === '' ? {} : { propagation }) }),
  tmpfs: (row) => {
    const [sizeBytes, mode] = [parseSizeField(row.size ?? ''), parseMode(row.mode ?? '')];
    return {
      ...row.tmpfs,
      ...(sizeBytes === undefined ? {} : { sizeBytes }),
      ...(mode === undefined ? {} : { mode }),
    };
  },
};

export function mountOf(row: MountRow): Mount {
  const { type, source, target, readOnly } = row;
  const settings = SETTINGS[type](row);
  return {
    type,
    ...(type === 'tmpfs' || source.trim() === '' ? {} : { source: source.trim() }),
    target: target.trim(),
    ...(readOnly ? { readOnly } : {}),
    ...(isEmpty(settings) ? {} : { [type]: settings }),
  };
}

function volumeFields({ driver, ...volume }: Mount['volume'] = {}): Partial<MountRow> {
  const words = Object.entries(driver?.options ?? {}).map((pair) => shellQuoteIfNeeded(pair.join('=')));
  return {
    ...(driver === undefined ? {} : { driver: driver.name, driverOptions: words.join(' ') }),
    ...(isEmpty(volume) ? {} : { volume }),
  };
}

function bindFields({ propagation, ...bind }: Mount['bind'] = {}): Partial<MountRow> {
  return { ...(propagation === undefined ? {} : { propagation }), ...(isEmpty(bind) ? {} : { bind }) };
}

function tmpfsFields({ sizeBytes, mode, ...tmpfs }: Mount['tmpfs'] = {}): Partial<MountRow> {
  return {
    ...(sizeBytes === undefined ? {} : { size: bytesText(sizeBytes) }),
    ...(mode === undefined ? {} : { mode: mode.toString(8) }),
    ...(isEmpty(tmpfs) ? {} : { tmpfs }),
  };
}

export function mountRowOf({
  type,
  source = '',
  target,
  readOnly = false,
  volume,
  bind,
  tmpfs,
}: Mount): MountRow {
  return {
    type,
    source,
    target,
    readOnly,
    ...volumeFields(volume),
    ...bindFields(bind),
    ...tmpfsFields(tmpfs),
  };
}
