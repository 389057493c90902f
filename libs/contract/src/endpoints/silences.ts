import { z } from 'zod';

import { Silence, SilenceMatcher, SubjectKind } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Removed, changed } from '../schemas/query.ts';

const DURATION_RANGE = 'must be between 1 minute and 30 days';

export const silenceEndpoints = {
  listSilences: endpoint({
    method: 'GET',
    path: '/cluster/silences',
    tag: 'cluster',
    summary: 'List the active silences',
    access: 'cluster.read',
    scope: 'cluster',
    response: z.strictObject({ items: z.array(Silence) }),
  }),
  createSilence: endpoint({
    method: 'POST',
    path: '/cluster/silences',
    tag: 'cluster',
    summary: 'Suppress the alerts of matching findings for a limited time',
    access: 'cluster.write',
    scope: 'cluster',
    status: 201,
    body: z.strictObject({
      match: z
        .strictObject({
          ...SilenceMatcher.shape,
          kind: SilenceMatcher.shape.kind.refine(
            (kind) => SubjectKind.optional().safeParse(kind).success,
            `must be one of ${SubjectKind.options.join(', ')}`,
          ),
          /** Required to match everything, so that an omitted field cannot do that by accident. */
          all: z.literal(true).optional(),
        })
        .refine(
          ({ all = false, ...fields }) => all === (Object.keys(fields).length === 0),
          'must have either "all", or at least one of "kind", "subject", "stack" and "code"',
        ),
      durationMs: z
        .int()
        .min(60_000, DURATION_RANGE)
        .max(30 * 86_400_000, DURATION_RANGE),
      reason: Silence.shape.reason,
    }),
    response: changed(Silence),
    example: { match: { stack: 'shop' }, durationMs: 7_200_000, reason: 'Database migration' },
  }),
  removeSilence: endpoint({
    method: 'DELETE',
    path: '/cluster/silences/:silence',
    tag: 'cluster',
    summary: 'End a silence, given its ID or a unique prefix',
    access: 'cluster.write',
    scope: 'cluster',
    params: z.strictObject({ silence: z.string().min(1).max(64) }),
    response: Removed,
  }),
};
