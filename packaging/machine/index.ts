export { EXCLUDED_PATHS, RELEASE, bootstrapArguments, sourcesFor, type Bootstrap } from './bootstrap.ts';
export { runLong } from './long-command.ts';
