import { z } from 'zod';

import { SubjectKind } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { CheckView, FindingView } from '../schemas/finding-view.ts';
import { QueryList, listShape, page } from '../schemas/query.ts';

export const findingEndpoints = {
  listFindings: endpoint({
    method: 'GET',
    path: '/findings',
    tag: 'cluster',
    summary: 'List what is wrong or could not be checked, most severe first',
    access: 'cluster.read',
    scope: 'cluster',
    isAtLeader: true,
    hasLocalFallback: true,
    /** The filters match the subject of a finding, or an object that it affects. */
    query: z.strictObject({
      kind: QueryList.pipe(z.array(SubjectKind)).optional(),
      /** IDs or exact names. */
      subject: QueryList.optional(),
      stack: QueryList.optional(),
      /** The time zone of the times in messages. An unknown one means UTC, as does the default. */
      timeZone: z.string().max(64).optional(),
      /** The `digest` of an earlier response. If it still applies, `items` and `checks` are empty. */
      unless: z.string().max(64).optional(),
      limit: listShape.limit,
      cursor: listShape.cursor,
    }),
    response: page(FindingView).extend({
      /** All checks, regardless of the filters. */
      checks: z.array(CheckView),
      /** The manager has no leader, so it shows the last state that it knows. */
      isFrozen: z.boolean(),
      /** An object without a finding may still have a problem: a check failed, or a list is truncated. */
      isPartial: z.boolean(),
      digest: z.string(),
    }),
  }),
};
