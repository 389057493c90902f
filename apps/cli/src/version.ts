/** The CLI version, set by the release build. */
export { VERSION } from '@skep/kernel';
