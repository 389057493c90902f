/** The variable that says where relative paths of hosts begin. */
export const STACK_FOLDER = 'STACK_FOLDER';

/**
 * The variable with the images that were built for a stack, each by its digest, with blanks between them. It is kept with the
 * stack: the text stays as people wrote it, and an earlier revision brings back the images of then.
 */
export const STACK_IMAGES = 'STACK_IMAGES';

/** The variable that names the profiles that are on, as compose has it: `debug,test`, or `*` for all. */
export const PROFILES = 'COMPOSE_PROFILES';

/** The directory that `~` means in a host path. */
export const HOME = 'HOME';

/** Defaults to the name of the stack. */
export const PROJECT_NAME = 'COMPOSE_PROJECT_NAME';

/** Variables that a text may need without naming them. */
export const OWN_VARIABLES: readonly string[] = [STACK_FOLDER, STACK_IMAGES, PROFILES];
