/** The label that holds the name of an object's stack. It has its own file so that the console can load it without the schemas. */
export const STACK_LABEL = 'com.docker.stack.namespace';

/** The service label with the image as its Compose file names it. */
export const STACK_IMAGE_LABEL = 'com.docker.stack.image';

/**
 * The service label with a digest of the service's Compose definition at its last deploy. Docker clients preserve it in
 * an update, and drop it when they deploy a stack file.
 */
export const FILE_DIGEST_LABEL = 'skep.deployed';

/** The label of an earlier version of a secret or config. It holds the name of the current version. */
export const ORIGINAL_NAME_LABEL = 'skep.former';

/** The label of a config or secret that was created from a mounted file: `mode:uid:gid:path`. */
export const FILE_LABEL = 'skep.file';
