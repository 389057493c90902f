import { z } from 'zod';

import { Bytes, endpoint } from '../endpoint.ts';
import { HostUserView, OnNode, hostPage, onNode } from '../host-lists.ts';
import { QueryFlag, QueryList, Ref, listShape } from '../query.ts';
import { renamedFrom } from '../renamed-fields.ts';

/** A volume of one node: volumes of one name on several nodes have nothing in common but that. */
export const VolumeView = z.object({
  name: z.string(),
  ...onNode,
  driver: z.string(),
  createdAtMs: z.number(),
  labels: z.record(z.string(), z.string()),
  /** Made for one container, without a name of its own. */
  isAnonymous: z.boolean(),
  /** Where its files are when they are not on the node itself, such as `nfs :/share`. */
  mountedFrom: z.string().optional(),
  /** As it was last counted; absent when it never was. */
  sizeBytes: z.number().optional(),
  measuredAtMs: z.number().optional(),
  usedBy: z.array(HostUserView),
  /** No container has it, running or not. */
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
/** Begins at the root of the volume; nothing outside of it is reached, whatever links there are. */
const path = z.string().max(4096);

export const volumeEndpoints = {
  listVolumes: endpoint({
    method: 'GET',
    path: '/volumes',
    tag: 'volumes',
    summary: 'List volumes on all or selected nodes, with the containers that use them',
    access: 'node.read',
    query: z.strictObject({
      ...listShape,
      /** Ids or names; absent: all nodes. */
      node: QueryList.optional(),
      unused: QueryFlag.optional(),
      /** Count the sizes anew, which reads every folder. */
      measure: QueryFlag.optional(),
    }),
    response: hostPage(VolumeView),
  }),
  removeVolume: endpoint({
    method: 'DELETE',
    path: '/volumes/:volume',
    tag: 'volumes',
    summary: 'Remove a volume and its data. Fails if a container other than an exited task uses it',
    access: 'volume.write',
    params,
    query: OnNode,
    response: z.object({ ...onNode, volume: z.string() }),
  }),
  listVolumeFiles: endpoint({
    method: 'GET',
    path: '/volumes/:volume/files',
    tag: 'volumes',
    summary: 'List the files in a directory of a volume',
    access: 'volume.read',
    params,
    query: z.strictObject({ node: Ref, path: path.optional() }),
    response: z.object({
      path: z.string(),
      items: z.array(VolumeFileView),
      /** The folder has more than the 10,000 entries that are told. */
      isTruncated: renamedFrom('isCut', z.boolean()),
    }),
  }),
  downloadVolumeFile: endpoint({
    method: 'GET',
    path: '/volumes/:volume/file',
    tag: 'volumes',
    summary: 'Download a file from a volume',
    access: 'volume.read',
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
    // Any manager takes the content and passes it on as it comes.
    isWrite: false,
    params,
    query: z.strictObject({ node: Ref, path: path.min(1) }),
    body: Bytes,
    response: z.object({ ...onNode, volume: z.string(), path: z.string(), sizeBytes: z.int() }),
  }),
  downloadVolume: endpoint({
    method: 'GET',
    path: '/volumes/:volume/archive',
    tag: 'volumes',
    summary: 'Download a volume, or one of its directories, as a tar archive',
    access: 'volume.read',
    params,
    query: z.strictObject({ node: Ref, path: path.optional() }),
    response: Bytes,
  }),
};
