import { basename, extname } from 'node:path';
import { setFlagsFromString } from 'node:v8';

/**
 * Prepares the process to run a module in a worker thread, and returns the module's URL.
 * @param path relative to `baseUrl`, without the extension
 */
export function prepareWorkerModule(path: string, baseUrl: string): URL {
  // A bundled program runs its own version of the module, also after an upgrade has replaced its files.
  const { threadUrl } = import.meta as { readonly threadUrl?: (name: string) => URL };
  if (threadUrl !== undefined) {
    return threadUrl(basename(path));
  }
  const extension = extname(baseUrl);
  if (extension === '.ts') {
    // Node strips types with WebAssembly. If several threads do so, V8's collection of that code can crash the process.
    setFlagsFromString('--no-wasm-code-gc');
  }
  return new URL(`${path}${extension}`, baseUrl);
}
