/** The CLI version. For a release, tools/bundle.mjs replaces this module. */
export { VERSION } from '@skep/kernel';
