import { z } from 'zod';

import { Bytes, endpoint } from '../schemas/endpoint.ts';
import { HostUserView, NodeQuery, hostPage, nodeShape } from '../schemas/host-lists.ts';
import { QueryFlag, QueryList, Ref, listShape } from '../schemas/query.ts';

/** A volume on one node. Volumes with the same name on different nodes are independent. */
export const VolumeView = z.object({
  name: z.string(),
  ...nodeShape,
  driver: z.string(),
  createdAtMs: z.number(),
  labels: z.record(z.string(), z.string()),
  /** Created for one container, with a generated name. */
  isAnonymous: z.boolean(),
  /** The remote source of its files, such as `nfs :/share`. */
  mountedFrom: z.string().optional(),
  /** The last measured size. Absent if it was never measured. */
  sizeBytes: z.number().optional(),
  measuredAtMs: z.number().optional(),
  usedBy: z.array(HostUserView),
  /** No running or stopped container uses it. */
  isUnused: z.boolean(),
});
export type VolumeView = z.infer<typeof VolumeView>;

export const VolumeFileView = z.object({
  name: z.string(),
  type: z.enum(['file', 'folder', 'link', 'other']),
  sizeBytes: z.number(),
  /** Permission bits: 420 is rw-r--r--. */
  mode: z.int(),
  uid: z.int(),
  gid: z.int(),
  modifiedAtMs: z.number(),
  linkTarget: z.string().optional(),
});
export type VolumeFileView = z.infer<typeof VolumeFileView>;

const params = z.strictObject({ volume: Ref });
/** Relative to the volume's root. Symlinks cannot escape the volume. */
const path = z.string().max(4096);

export const volumeEndpoints = {
  listVolumes: endpoint({
    method: 'GET',
    path: '/volumes',
    tag: 'volumes',
    summary: 'List volumes on all or selected nodes, with the containers that use them',
    access: 'node.read',
    scope: 'cluster',
    query: z.strictObject({
      ...listShape,
      /** Node IDs or names. Defaults to all nodes. */
      node: QueryList.optional(),
      unused: QueryFlag.optional(),
      /** Measures the sizes again, which reads every directory. */
      measure: QueryFlag.optional(),
    }),
    response: hostPage(VolumeView),
  }),
  removeVolume: endpoint({
    method: 'DELETE',
    path: '/volumes/:volume',
    tag: 'volumes',
    summary:
      'Remove a volume and its data. Fails if a container other than an exited task uses it. A bound volume, the only copy of data and the volume of a plugin require `force=true`',
    access: 'volume.write',
    scope: 'project',
    params,
    query: NodeQuery.extend({
      force: QueryFlag.optional(),
    }),
    response: z.object({ ...nodeShape, volume: z.string() }),
  }),
  listVolumeFiles: endpoint({
    method: 'GET',
    path: '/volumes/:volume/files',
    tag: 'volumes',
    summary: 'List the files in a directory of a volume',
    access: 'volume.read',
    scope: 'project',
    params,
    query: z.strictObject({ node: Ref, path: path.optional() }),
    response: z.object({
      path: z.string(),
      items: z.array(VolumeFileView),
      /** The directory has more than the 10,000 entries that are returned. */
      isTruncated: z.boolean(),
    }),
  }),
  downloadVolumeFile: endpoint({
    method: 'GET',
    path: '/volumes/:volume/file',
    tag: 'volumes',
    summary: 'Download a file from a volume',
    access: 'volume.read',
    scope: 'project',
    params,
    query: z.strictObject({ node: Ref, path: path.min(1) }),
    response: Bytes,
  }),
  uploadVolumeFile: endpoint({
    method: 'PUT',
    path: '/volumes/:volume/file',
    tag: 'volumes',
    summary:
      'Upload the request body as a file to a volume. An existing file is replaced atomically and keeps its owner and mode',
    access: 'volume.write',
    scope: 'project',
    // Any manager streams the upload to the node, so the leader is not needed.
    isWrite: false,
    params,
    query: z.strictObject({ node: Ref, path: path.min(1) }),
    body: Bytes,
    response: z.object({ ...nodeShape, volume: z.string(), path: z.string(), sizeBytes: z.int() }),
  }),
  downloadVolume: endpoint({
    method: 'GET',
    path: '/volumes/:volume/archive',
    tag: 'volumes',
    summary: 'Download a volume, or one of its directories, as a tar archive',
    access: 'volume.read',
    scope: 'project',
    params,
    query: z.strictObject({ node: Ref, path: path.optional() }),
    response: Bytes,
  }),
};
