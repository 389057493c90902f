import { SwarmError, defined, decodeBase64, encodeBase64 } from '@skep/kernel';
import type { ObjectMeta } from '@skep/model';
import { z } from 'zod';

import { compact } from './body.ts';
import { metaToDocker, type DockerMeta } from './meta.ts';
import { DockerDriver } from './task-spec.ts';

/** The create and update body of secrets and configs. `Data` is base64. */
export const DockerPayloadSpec = z.object({
  Name: z.string().optional(),
  Labels: z.record(z.string(), z.string()).optional(),
  Data: z.string().optional(),
  Driver: DockerDriver.optional(),
  Templating: DockerDriver.optional(),
});
export type DockerPayloadSpec = z.infer<typeof DockerPayloadSpec>;

/** Response of `GET /secrets/{id}` (never with data) and `GET /configs/{id}`. */
export interface DockerPayload extends DockerMeta {
  readonly ID: string;
  readonly Spec: DockerPayloadSpec;
}

export interface PayloadToCreate {
  readonly name: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly data: Uint8Array;
  readonly templating?: 'golang';
}

/**
 * Converts the create request of a secret or config.
 * @throws SwarmError if the data is not base64, or the template driver is unknown.
 */
export function payloadFromDocker(spec: DockerPayloadSpec, kind: 'secret' | 'config'): PayloadToCreate {
  const templating = spec.Templating?.Name || undefined;
  if (templating !== undefined && templating !== 'golang') {
    throw new SwarmError('invalid_argument', `unknown ${kind} template driver "${templating}"; use golang`);
  }
  return compact<PayloadToCreate>(
    defined({
      name: spec.Name ?? '',
      labels: spec.Labels,
      data: decodeBase64(spec.Data ?? '', 'Data'),
      templating,
    }),
  );
}

/** The common fields of secrets and configs. `data` is set only for configs. */
export interface PayloadObject extends Pick<ObjectMeta, 'id' | 'version' | 'createdAtMs' | 'updatedAtMs'> {
  readonly spec: {
    readonly name: string;
    readonly labels?: Readonly<Record<string, string>> | undefined;
    readonly templating?: 'golang' | undefined;
  };
  readonly data?: Uint8Array | undefined;
}

export function payloadToDocker(payload: PayloadObject): DockerPayload {
  return {
    ID: payload.id,
    ...metaToDocker(payload),
    Spec: defined({
      Name: payload.spec.name,
      Labels: payload.spec.labels ?? {},
      Data: payload.data === undefined ? undefined : encodeBase64(payload.data),
      Templating: payload.spec.templating === undefined ? undefined : { Name: payload.spec.templating },
    }),
  };
}
