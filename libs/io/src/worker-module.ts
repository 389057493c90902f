import { extname } from 'node:path';
import { setFlagsFromString } from 'node:v8';

/**
 * Prepares the process to run a module in a worker thread, and returns the module's URL.
 * @param path relative to `baseUrl`, without the extension: sources run as .ts, and bundles as .mjs
 */
export function prepareWorkerModule(path: string, baseUrl: string): URL {
  const extension = extname(baseUrl);
  if (extension === '.ts') {
    // Node strips types with WebAssembly. If several threads do so, V8's collection of that code can crash the process.
    setFlagsFromString('--no-wasm-code-gc');
  }
  return new URL(`${path}${extension}`, baseUrl);
}
