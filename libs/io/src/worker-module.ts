import { basename, extname } from 'node:path';
import { setFlagsFromString } from 'node:v8';

import { heldThreadUrl } from './program-files.ts';

/**
 * Prepares the process to run a module in a worker thread, and returns the module's URL.
 * @param path relative to `baseUrl`, without the extension
 */
export function prepareWorkerModule(path: string, baseUrl: string): URL {
  const extension = extname(baseUrl);
  if (extension === '.ts') {
    // Node strips types with WebAssembly. If several threads do so, V8's collection of that code can crash the process.
    setFlagsFromString('--no-wasm-code-gc');
  }
  // The threads of a bundled program are in its directory.
  return (
    heldThreadUrl(new URL(`${basename(path)}${extension}`, baseUrl)) ??
    new URL(`${path}${extension}`, baseUrl)
  );
}
