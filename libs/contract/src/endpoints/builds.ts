import { z } from 'zod';

import { BUILD_TIMEOUT_MS, BuildRecord, ObjectName } from '@skep/model';

import { Bytes, endpoint } from '../schemas/endpoint.ts';
import { hostPage, nodeShape } from '../schemas/host-lists.ts';
import { QueryFlag, QueryList, Ref, listShape, queryInt } from '../schemas/query.ts';

/** The limit of the contexts of one build, or of one image archive. */
export const BUILD_UPLOAD_BYTES_MAX = 16 * 1024 ** 3;
/** The limit of the options of a build, which include its secrets. */
export const BUILD_OPTIONS_BYTES_MAX = 2 * 1024 * 1024;

const BuildView = BuildRecord.extend(nodeShape);
export type BuildView = z.infer<typeof BuildView>;

/** One line of the response of a build or its log. Empty lines keep the connection open. */
export type BuildEvent =
  | { readonly type: 'started'; readonly build: BuildView }
  | { readonly type: 'output'; readonly text: string }
  /** The last line. `build.state` is the result. */
  | { readonly type: 'finished'; readonly build: BuildView };

const jobShape = {
  /** Defaults to a node with the label `skep.builder=true`, or else to the node with the most CPUs. */
  node: Ref.optional(),
  /** Includes the upload. Defaults to one hour. */
  timeoutMs: queryInt(1000, 24 * BUILD_TIMEOUT_MS).optional(),
};

/** A build ID or a unique prefix of one. */
const params = z.strictObject({ build: Ref });

// Any manager streams to and from the node, so none of these operations is forwarded to the leader.
export const buildEndpoints = {
  buildImage: endpoint({
    method: 'POST',
    path: '/builds',
    tag: 'builds',
    summary:
      'Build an image on a node. The body is one line of JSON with the options, followed by the context as a tar archive. The response has one JSON event per line. Closing the connection cancels the build',
    access: 'image.build',
    scope: 'project',
    isWrite: false,
    query: z.strictObject({
      ...jobShape,
      /** The stack that will run the image by digest. A tag that the caller may not assign is then skipped. */
      stack: ObjectName.optional(),
    }),
    body: Bytes,
    response: Bytes,
  }),
  uploadImage: endpoint({
    method: 'POST',
    path: '/images/load',
    tag: 'images',
    summary:
      'Load the images of a `docker save` archive or an OCI layout on a node. The response has one JSON event per line, like that of a build',
    access: 'image.build',
    scope: 'project',
    isWrite: false,
    query: z.strictObject(jobShape),
    body: Bytes,
    response: Bytes,
  }),
  listBuilds: endpoint({
    method: 'GET',
    path: '/builds',
    tag: 'builds',
    summary: 'List the running and recent builds and image uploads of all or selected nodes, newest first',
    access: 'image.build',
    scope: 'project',
    query: z.strictObject({
      limit: listShape.limit,
      cursor: listShape.cursor,
      /** Node IDs or names. Defaults to all nodes. */
      node: QueryList.optional(),
      stack: ObjectName.optional(),
    }),
    response: hostPage(BuildView),
  }),
  readBuildLog: endpoint({
    method: 'GET',
    path: '/builds/:build/log',
    tag: 'builds',
    summary:
      'Read the log of a build, as one JSON event per line. With `follow`, the response ends with the build',
    access: 'image.build',
    scope: 'project',
    params,
    query: z.strictObject({ follow: QueryFlag.optional() }),
    response: Bytes,
  }),
  cancelBuild: endpoint({
    method: 'POST',
    path: '/builds/:build/cancel',
    tag: 'builds',
    summary: 'Cancel a running build or image upload',
    access: 'image.build',
    scope: 'project',
    isWrite: false,
    params,
    response: BuildView,
  }),
};
