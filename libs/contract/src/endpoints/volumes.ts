import { z } from 'zod';

import { Bytes, endpoint } from '../endpoint.ts';
import { HostUserView, OnNode, hostPage, onNode } from '../host-lists.ts';
import { QueryFlag, QueryList, Ref, listShape } from '../query.ts';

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
    summary: 'Volumes of all nodes or some, with who uses them',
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
    summary: 'Remove a volume and all that is in it; fails while a container other than an ended task has it',
    access: 'volume.write',
    params,
    query: OnNode,
    response: z.object({ ...onNode, volume: z.string() }),
  }),
  listVolumeFiles: endpoint({
    method: 'GET',
    path: '/volumes/:volume/files',
    tag: 'volumes',
    summary: 'What is in a folder of a volume, by name',
    access: 'volume.read',
    params,
    query: z.strictObject({ node: Ref, path: path.optional() }),
    response: z.object({
      path: z.string(),
      items: z.array(VolumeFileView),
      /** The folder has more than the 10,000 entries that are told. */
      isCut: z.boolean(),
    }),
  }),
  downloadVolumeFile: endpoint({
    method: 'GET',
    path: '/volumes/:volume/file',
    tag: 'volumes',
    summary: 'A file of a volume, as it is',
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
      'Make a file in a volume, or replace one, which keeps its owner and mode. The body is the content; the old file stays until all has come',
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
    summary: 'A tar of a volume, or of one folder of it',
    access: 'volume.read',
    params,
    query: z.strictObject({ node: Ref, path: path.optional() }),
    response: Bytes,
  }),
};
