import { readFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { parseEnv } from 'node:util';

import { isErrno } from '@skep/io/fs';
import { decodeText, unwrap } from '@skep/kernel';

/**
 * Returns the environment of credential helpers and DNS programs: a home directory, and the variables in its
 * `helpers.env`. The manager's own environment can hold secrets. PATH is fixed, because `doctor` searches the same one.
 */
export async function helperEnvironment(): Promise<Record<string, string | undefined>> {
  const { PATH, LANG, SKEP_HELPER_HOME: HOME = userInfo().homedir } = process.env;
  const file = join(HOME, 'helpers.env');
  const bytes = await readFile(file).catch((error: unknown) => {
    if (!isErrno(error, 'ENOENT')) {
      throw error;
    }
    return new Uint8Array();
  });
  return { LANG, HOME, ...parseEnv(unwrap(decodeText(bytes, file))), PATH };
}
