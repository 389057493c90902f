import { readFileSync } from 'node:fs';

import { errnoOf } from '@skep/io/fs';

import type { RawSettings } from './raw-settings.ts';

/** The default configuration file. It is optional. */
export const CONFIG_FILE = '/etc/skep/swarmd.yaml';

const BYTE_ORDER_MARK = '\uFEFF';

/**
 * Returns the settings of a configuration file, with syntax errors and unknown keys. Values are validated later,
 * together with the flags.
 */
export async function readConfigFile(path: string, isOptional: boolean): Promise<RawSettings> {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    const code = errnoOf(error);
    return isOptional && (code === 'ENOENT' || code === 'ENOTDIR')
      ? { settings: [], problems: [] }
      : { settings: [], problems: [`${path}: cannot read the file (${code}): ${hintFor(code)}`] };
  }
  return parseConfigFile(path, bytes);
}

function hintFor(code: string): string {
  switch (code) {
    case 'ENOENT':
    case 'ENOTDIR':
      return 'create it, or omit --config';
    case 'EISDIR':
      return 'this is a directory; specify a file';
    default:
      return 'run swarmd as a user with read permission';
  }
}

/** Decodes UTF-8 or UTF-16, with or without a byte order mark. Returns undefined for any other encoding. */
function decodeText(bytes: Uint8Array): string | undefined {
  const [first, second] = bytes;
  const isBig = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0 && second !== undefined);
  const isLittle = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0);
  try {
    const encoding = isBig ? 'utf-16be' : isLittle ? 'utf-16le' : 'utf-8';
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return (text.startsWith(BYTE_ORDER_MARK) ? text.slice(1) : text).replace(/\r\n?/g, '\n');
  } catch {
    return undefined;
  }
}

export async function parseConfigFile(path: string, bytes: Uint8Array): Promise<RawSettings> {
  const text = decodeText(bytes);
  if (text === undefined) {
    return { settings: [], problems: [`${path}: not valid UTF-8 or UTF-16: save the file as UTF-8`] };
  }
  // The installed file has only comments, and the YAML parser takes 1 MB.
  if (/^(?: *(?:#.*)?\n)*$/.test(text)) {
    return { settings: [], problems: [] };
  }
  const { readSettings } = await import('./yaml-settings.ts');
  return readSettings(path, text);
}
