// The entry point of the installed CLI. The standalone swarm.mjs starts at main.ts.
import { enablePrivateCompileCache } from '@skep/io/compile-cache';
import { holdProgramFiles } from '@skep/io/program-files';

const { XDG_CACHE_HOME = '', HOME = '' } = process.env;
if (XDG_CACHE_HOME !== '' || HOME !== '') {
  enablePrivateCompileCache(`${XDG_CACHE_HOME === '' ? `${HOME}/.cache` : XDG_CACHE_HOME}/skep/compile`);
}
holdProgramFiles(import.meta.url);
await import('./main.ts');
