import { existsSync } from 'node:fs';
import { readFile, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { errorMessage } from '@skep/kernel';
import { isPluginDriver, volumeDriverProblem } from '@skep/model';
import { z } from 'zod';

import { hasEntries } from '../../../process/optional-files.ts';

const PLUGINS_MAX = 64;
const FILE_BYTES_MAX = 64 * 1024;
/** In Docker's order of precedence. */
const EXTENSIONS = ['.sock', '.spec', '.json'];

const TlsConfig = z.object({
  InsecureSkipVerify: z.boolean().optional(),
  CAFile: z.string().optional(),
  CertFile: z.string().optional(),
  KeyFile: z.string().optional(),
});
const JsonSpec = z.object({ Addr: z.string(), TLSConfig: TlsConfig.nullish() });

export type PluginAddress =
  | { readonly socketPath: string }
  | { readonly host: string; readonly port: number; readonly tls?: z.infer<typeof TlsConfig> };

/** The address of an installed plugin, or the reason why its file is unusable. */
export type Discovered = PluginAddress | { readonly problem: string };

/** Whether a scan could find a plugin. Synchronous, because waking the thread pool costs more than these calls. */
export function mayHavePlugins(directories: readonly string[]): boolean {
  // `existsSync` avoids creating an error for each missing directory.
  return directories.some((directory) => existsSync(directory) && hasEntries(directory));
}

/** Finds plugins by the files `NAME.EXT` and `NAME/NAME.EXT`. The first directory that has a name wins. */
export async function discoverPlugins(directories: readonly string[]): Promise<Map<string, Discovered>> {
  const plugins = new Map<string, Discovered>();
  for (const directory of directories) {
    const entries = await readdir(directory).catch(() => []);
    const names = new Set(entries.map((entry) => entry.replace(/\.(?:sock|spec|json)$/, '')));
    for (const name of [...names].sort()) {
      const isWanted = !plugins.has(name) && isPluginDriver(name) && volumeDriverProblem(name) === undefined;
      const found = isWanted && plugins.size < PLUGINS_MAX ? await findIn(directory, name) : undefined;
      if (found !== undefined) {
        plugins.set(name, found);
      }
    }
  }
  return plugins;
}

async function findIn(directory: string, name: string): Promise<Discovered | undefined> {
  for (const extension of EXTENSIONS) {
    for (const path of [join(directory, name + extension), join(directory, name, name + extension)]) {
      const stats = await stat(path).catch(() => undefined);
      if (extension === '.sock' && stats?.isSocket() === true) {
        return { socketPath: path };
      }
      if (extension !== '.sock' && stats?.isFile() === true) {
        return stats.size > FILE_BYTES_MAX ? { problem: `${path} is larger than 64 KiB` } : readSpec(path);
      }
    }
  }
  return undefined;
}

async function readSpec(path: string): Promise<Discovered> {
  try {
    const text = await readFile(path, 'utf8');
    const spec = path.endsWith('.json') ? JsonSpec.safeParse(JSON.parse(text)).data : { Addr: text };
    const address = spec && parseAddress(spec);
    return address ?? { problem: `${path} has no unix://, tcp://, http:// or https:// address` };
  } catch (error) {
    return { problem: `cannot read ${path}: ${errorMessage(error)}` };
  }
}

function parseAddress({ Addr, TLSConfig }: z.infer<typeof JsonSpec>): PluginAddress | undefined {
  const text = Addr.trim();
  if (text.startsWith('unix:///')) {
    return { socketPath: text.slice('unix://'.length) };
  }
  const url = URL.parse(text);
  if (url === null || url.hostname === '' || !['tcp:', 'http:', 'https:'].includes(url.protocol)) {
    return undefined;
  }
  const hasTls = url.protocol === 'https:' || (url.protocol === 'tcp:' && Boolean(TLSConfig));
  return {
    host: url.hostname.replace(/^\[(.*)]$/, '$1'),
    port: url.port === '' ? (hasTls ? 443 : 80) : Number(url.port),
    ...(hasTls ? { tls: TLSConfig ?? {} } : {}),
  };
}
