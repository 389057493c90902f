import { z } from 'zod';

import { Bytes, endpoint } from '../schemas/endpoint.ts';
import { Ref } from '../schemas/query.ts';

const common = {
  tag: 'tasks',
  access: 'task.exec',
  scope: 'project',
  params: z.strictObject({ task: Ref }),
  query: z.strictObject({
    /** Relative to the container's root directory. */
    path: z
      .string()
      .min(1)
      .max(4096)
      .refine((path) => !path.includes('\0'), 'must not contain a NUL byte'),
  }),
} as const;

/** Any manager streams an upload to the node, so the leader is not needed. */
const upload = {
  isWrite: false,
  body: Bytes,
  response: z.object({ path: z.string(), sizeBytes: z.int() }),
} as const;

export const taskFileEndpoints = {
  statTaskPath: endpoint({
    ...common,
    method: 'GET',
    path: '/tasks/:task/stat',
    summary: 'Get the type, size and mode of a path in a task, without following a final symbolic link',
    response: z.object({
      type: z.enum(['file', 'directory', 'symlink', 'other']),
      sizeBytes: z.int(),
      /** The permission bits. */
      mode: z.int(),
      modifiedAtMs: z.number(),
      /** The absolute path that a symbolic link resolves to. */
      linkTarget: z.string().optional(),
    }),
  }),
  downloadTaskArchive: endpoint({
    ...common,
    method: 'GET',
    path: '/tasks/:task/archive',
    summary: 'Download a file or directory of a task as a tar archive',
    response: Bytes,
  }),
  uploadTaskArchive: endpoint({
    ...common,
    ...upload,
    method: 'PUT',
    path: '/tasks/:task/archive',
    summary: 'Extract a tar archive into an existing directory of a task. Each file is replaced atomically',
  }),
  downloadTaskFile: endpoint({
    ...common,
    method: 'GET',
    path: '/tasks/:task/file',
    summary: 'Download a regular file of a task',
    response: Bytes,
  }),
  uploadTaskFile: endpoint({
    ...common,
    ...upload,
    method: 'PUT',
    path: '/tasks/:task/file',
    summary:
      'Upload the request body as a file to a task. Requires Content-Length. An existing file is replaced atomically and keeps its owner and mode',
  }),
};
