/** The base directory of relative host paths. */
export const STACK_FOLDER = 'STACK_FOLDER';

/**
 * The images that were built for a stack, pinned by digest and separated by spaces. The variable is stored with the
 * stack, so the Compose file stays unchanged and a rollback restores the earlier images.
 */
export const STACK_IMAGES = 'STACK_IMAGES';

/** The names of the Compose files that the CLI deployed, relative to the first one's directory and separated by commas. */
export const STACK_FILES = 'SKEP_COMPOSE_FILES';

/** The active profiles, as in Docker Compose: `debug,test`, or `*` for all. */
export const PROFILES = 'COMPOSE_PROFILES';

/** The directory that `~` means in a host path. */
export const HOME = 'HOME';

/** Defaults to the name of the stack. */
export const PROJECT_NAME = 'COMPOSE_PROJECT_NAME';

/** Variables that affect a Compose file even if it does not refer to them. */
export const IMPLICIT_VARIABLES: readonly string[] = [STACK_FOLDER, STACK_IMAGES, STACK_FILES, PROFILES];
