import { z } from 'zod';

import { ObjectName, UpdateState } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Plan, PlanRequest, requireSourceOrRevision, stackInputShape } from '../schemas/plan.ts';
import { Removed, changed, listShape, page, queryInt } from '../schemas/query.ts';
import { StackRevisionView, StackSourceView, StackView } from '../schemas/views.ts';

const StackParams = z.strictObject({ stack: ObjectName });

const StackExport = z.strictObject({ name: z.string(), source: z.string() });

/** `changed` names the services that were not in the requested state yet. */
const StackSwitched = z.object({ rev: z.int(), changed: z.array(z.string()) });

const exampleSource = 'services:\n  web:\n    image: nginx:1.27\n    ports: ["8080:80"]\n';

export const StackDeployed = z.object({
  ...changed(StackView).shape,
  plan: Plan,
  deploymentId: z.string().optional(),
  /** The stack's services as the deploy stored them, before any rollback. */
  services: z
    .array(z.object({ id: z.string(), specVersion: z.int(), updateState: UpdateState.optional() }))
    .optional(),
});
export type StackDeployed = z.infer<typeof StackDeployed>;

/** With `never`, a plan sends no request to a registry. */
export const resolveImage = z.enum(['changed', 'never']).optional();

export const stackEndpoints = {
  listStacks: endpoint({
    method: 'GET',
    path: '/stacks',
    tag: 'stacks',
    summary: 'List stacks with their task counts',
    access: 'stack.read',
    scope: 'project',
    query: z.strictObject(listShape),
    response: page(StackView),
  }),
  getStack: endpoint({
    method: 'GET',
    path: '/stacks/:stack',
    tag: 'stacks',
    summary: 'Get a stack',
    access: 'stack.read',
    scope: 'project',
    params: StackParams,
    response: StackView,
  }),
  deployStack: endpoint({
    method: 'PUT',
    path: '/stacks/:stack',
    tag: 'stacks',
    summary: 'Deploy a stack from a Compose file, or roll it back to a revision',
    access: 'stack.write',
    scope: 'project',
    params: StackParams,
    body: z
      .strictObject({
        ...stackInputShape,
        message: z.string().max(1000).optional(),
        planId: z.string().max(128).optional(),
      })
      .check(requireSourceOrRevision),
    response: StackDeployed,
    example: { source: exampleSource, message: 'first deploy' },
  }),
  planStack: endpoint({
    method: 'POST',
    path: '/stacks/:stack/plan',
    tag: 'stacks',
    summary:
      'Plan the deploy of a Compose file or revision. Errors are returned with line and column in `blockers`',
    access: 'stack.write',
    scope: 'project',
    params: StackParams,
    body: z.strictObject({ ...stackInputShape, resolveImage }).check(requireSourceOrRevision),
    response: Plan,
    example: { source: exampleSource },
  }),
  getStackSource: endpoint({
    method: 'GET',
    path: '/stacks/:stack/source',
    tag: 'stacks',
    summary:
      'Get the Compose file of a stack, with <unchanged> in place of secret values. After a rollback, the default is a file that describes what is live. Older revisions require the history database',
    access: 'stack.write',
    scope: 'project',
    params: StackParams,
    query: z.strictObject({ revision: queryInt(1, Number.MAX_SAFE_INTEGER).optional() }),
    response: StackSourceView,
  }),
  exportStack: endpoint({
    method: 'GET',
    path: '/stacks/:stack/export',
    tag: 'stacks',
    summary:
      'Export the current state of a stack, including drift, as a Compose file with <unchanged> in place of secret values',
    access: 'stack.write',
    scope: 'project',
    params: StackParams,
    response: StackExport,
  }),
  listStackRevisions: endpoint({
    method: 'GET',
    path: '/stacks/:stack/revisions',
    tag: 'stacks',
    summary: 'List the revisions of a stack, newest first. Requires the history database',
    access: 'stack.read',
    scope: 'project',
    params: StackParams,
    query: z.strictObject({ limit: queryInt(1, 1000).optional(), cursor: z.string().max(64).optional() }),
    response: page(StackRevisionView),
  }),
  stopStack: endpoint({
    method: 'POST',
    path: '/stacks/:stack/stop',
    tag: 'stacks',
    summary: 'Stop all tasks of a stack, dependents first, and keep its services and data',
    access: 'stack.write',
    scope: 'project',
    params: StackParams,
    response: StackSwitched,
  }),
  startStack: endpoint({
    method: 'POST',
    path: '/stacks/:stack/start',
    tag: 'stacks',
    summary: 'Start a stopped stack in dependency order',
    access: 'stack.write',
    scope: 'project',
    params: StackParams,
    response: StackSwitched,
  }),
  unquarantineStack: endpoint({
    method: 'POST',
    path: '/stacks/:stack/unquarantine',
    tag: 'stacks',
    summary: 'Give a restored copy outbound access, and resume its schedules and automatic deploys',
    access: 'stack.write',
    scope: 'project',
    params: StackParams,
    response: StackSwitched,
  }),
  removeStack: endpoint({
    method: 'DELETE',
    path: '/stacks/:stack',
    tag: 'stacks',
    summary: 'Remove a stack with its services, networks, secrets and configs',
    access: 'stack.write',
    scope: 'project',
    params: StackParams,
    response: Removed,
  }),
  createPlan: endpoint({
    method: 'POST',
    path: '/plan',
    tag: 'plan',
    summary: 'Preview a change without applying it. A plan for a stack requires `stack.write`',
    access: 'service.read',
    scope: 'project',
    body: PlanRequest,
    response: Plan,
    example: { kind: 'scale', service: 'web', replicas: 6 },
  }),
};
