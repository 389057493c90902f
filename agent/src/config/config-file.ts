import { readFileSync } from 'node:fs';

import { errnoOf } from '@skep/io/fs';
import { decodeText } from '@skep/kernel';

import type { RawSettings } from './raw-settings.ts';

/** The default configuration file. It is optional. */
export const CONFIG_FILE = '/etc/skep/swarmd.yaml';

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

export async function parseConfigFile(path: string, bytes: Uint8Array): Promise<RawSettings> {
  const decoded = decodeText(bytes, path);
  if (!decoded.ok) {
    return { settings: [], problems: [decoded.error.message] };
  }
  const text = decoded.value.replaceAll('\r\n', '\n');
  // The installed file has only comments, and the YAML parser takes 1 MB.
  if (/^(?: *(?:#.*)?\n)*$/.test(text)) {
    return { settings: [], problems: [] };
  }
  const { readSettings } = await import('./yaml-settings.ts');
  return readSettings(path, text);
}
