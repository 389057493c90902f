import type { ContainerDetails } from '../../engine/api/container-api.ts';

type CreateRequest = Readonly<Record<string, unknown>> & {
  readonly HostConfig?: Readonly<Record<string, unknown>>;
};

/** Returns the stored create request, if the container was created through this API. */
export function createRequestOf(details: Pick<ContainerDetails, 'config'>): CreateRequest | undefined {
  const { echo } = details.config;
  return typeof echo === 'object' && echo !== null && 'Image' in echo ? echo : undefined;
}
