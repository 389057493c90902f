/**
 * The status message of a running task that has anonymous volumes, such as those of its image. It is a frozen message
 * instead of a field, because 0.2.0 rejects a status with a new field.
 */
export const STARTED_WITH_ANONYMOUS_VOLUMES = 'started with anonymous volumes';

export function hasAnonymousVolumes({ message }: { readonly message: string }): boolean {
  return message === STARTED_WITH_ANONYMOUS_VOLUMES;
}
