import { z } from 'zod';

import { Labels } from '@skep/model';

import { Bytes, endpoint } from '../schemas/endpoint.ts';
import { NodeQuery, nodeShape } from '../schemas/host-lists.ts';

const common = {
  tag: 'volumes',
  access: 'volume.write',
  scope: 'cluster',
  params: z.strictObject({
    volume: z
      .string()
      .regex(/^[a-zA-Z0-9][a-zA-Z0-9_.-]{1,254}$/, 'must be a volume name, such as shop_pgdata'),
    /** Chosen by the client. A repeated ID continues that import. */
    import: z.string().regex(/^[a-zA-Z0-9]{1,32}$/, 'must be 1 to 32 letters and digits'),
  }),
  query: NodeQuery,
} as const;

const ImportResult = z.object({ ...nodeShape, volume: z.string() });

/** `swarm migrate` copies a volume with these: it lists and writes in passes, and then commits. */
export const volumeImportEndpoints = {
  listVolumeImport: endpoint({
    ...common,
    method: 'GET',
    path: '/volumes/:volume/imports/:import',
    summary: 'List the files that an import has staged on a node, in the binary format of `swarm migrate`',
    response: Bytes,
  }),
  writeVolumeImport: endpoint({
    ...common,
    method: 'PUT',
    path: '/volumes/:volume/imports/:import',
    summary: 'Change the staged files of an import, in the binary format of `swarm migrate`',
    // Any manager streams the upload to the node, so the leader is not needed.
    isWrite: false,
    body: Bytes,
    response: ImportResult,
  }),
  commitVolumeImport: endpoint({
    ...common,
    method: 'POST',
    path: '/volumes/:volume/imports/:import/commit',
    summary: 'Turn the staged files of an import into the volume',
    body: z.strictObject({
      labels: Labels,
      /** Deletes the data that the volume has on the node. Without it, such data causes an error. */
      replace: z.boolean().optional(),
    }),
    response: ImportResult,
    example: { labels: { 'com.docker.stack.namespace': 'shop' } },
  }),
  discardVolumeImport: endpoint({
    ...common,
    method: 'DELETE',
    path: '/volumes/:volume/imports/:import',
    summary: 'Delete the staged files of an import. A committed volume is not affected',
    response: ImportResult,
  }),
};
