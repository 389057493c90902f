import { defined } from '@skep/kernel';
import { z } from 'zod';

import { ClusterSpec, NetworkSpec, Node, NodeSpec, Network, ServiceSpec, Task, TaskSpec } from '@skep/model';

import { API_PREFIX } from './api-prefix.ts';
import { ENDPOINTS } from './endpoints.ts';
import { RegistryLoginView, ServiceRequest } from './endpoints/registries.ts';
import { UpgradePlanView, UpgradeView } from './endpoints/upgrade.ts';
import { Bytes, NoBody, NoContent, type Endpoint } from './schemas/endpoint.ts';
import { Plan } from './schemas/plan.ts';
import { PROBLEM_MEDIA_TYPE, Problem } from './schemas/problem.ts';
import {
  AuditView,
  ClusterView,
  ConfigView,
  EventView,
  HealthView,
  MeView,
  RaftView,
  SecretView,
  ServiceView,
  StackView,
  TokenView,
  UserView,
} from './schemas/views.ts';

type Json = Record<string, unknown>;

/** The schemas that become named components. All others are inlined. */
const COMPONENTS: Readonly<Record<string, z.ZodType>> = {
  Audit: AuditView,
  Cluster: ClusterView,
  ClusterSpec,
  Config: ConfigView,
  Event: EventView,
  Health: HealthView,
  Me: MeView,
  Network,
  NetworkSpec,
  Node,
  NodeSpec,
  Plan,
  Problem,
  Raft: RaftView,
  RegistryLogin: RegistryLoginView,
  Secret: SecretView,
  Service: ServiceView,
  ServiceRequest,
  ServiceSpec,
  Stack: StackView,
  Task,
  TaskSpec,
  Token: TokenView,
  Upgrade: UpgradeView,
  UpgradePlan: UpgradePlanView,
  User: UserView,
};

/** Generates the OpenAPI 3.1 document from `ENDPOINTS`. The output is deterministic. */
export function toOpenApi(): Json {
  const names = z.registry<{ id: string }>();
  for (const [id, schema] of Object.entries(COMPONENTS)) {
    names.add(schema, { id });
  }
  const definitions: Json = {};
  const toSchema = (schema: z.ZodType, io: 'input' | 'output'): Json => {
    const {
      $schema: _schema,
      $defs,
      ...rest
    } = z.toJSONSchema(schema, {
      metadata: names,
      io,
      unrepresentable: 'any',
      target: 'draft-2020-12',
    }) as Json;
    collectDefinitions(definitions, $defs);
    return rewriteRefs(rest) as Json;
  };
  const paths: Record<string, Json> = {};
  const documented = Object.entries<Endpoint>(ENDPOINTS).filter(([, { aliasOf }]) => aliasOf === undefined);
  for (const [operationId, endpoint] of documented) {
    const path = API_PREFIX + endpoint.path.replace(/:(\w+)/g, '{$1}');
    paths[path] = {
      ...paths[path],
      [endpoint.method.toLowerCase()]: toOperation(operationId, endpoint, toSchema),
    };
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'Skep',
      version: 'v1',
      description:
        'The REST API that every manager serves. The suffix of a field names its unit: `Ms` for milliseconds, `Ns` for nanoseconds. Timestamps count from the Unix epoch. A write returns `rev`, the Raft log index from which it is visible on every manager. Errors are problem documents (RFC 9457) with a stable `code`.',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    servers: [{ url: '/' }],
    security: [{ token: [] }, { session: [] }],
    paths: Object.fromEntries(Object.entries(paths).sort(([a], [b]) => (a < b ? -1 : 1))),
    components: {
      schemas: Object.fromEntries(Object.entries(definitions).sort(([a], [b]) => (a < b ? -1 : 1))),
      securitySchemes: {
        token: { type: 'http', scheme: 'bearer', description: 'An API token, created with createToken.' },
        session: {
          type: 'apiKey',
          in: 'cookie',
          name: '__Host-sid',
          description: 'The session cookie of the console.',
        },
      },
    },
  };
}

type ToSchema = (schema: z.ZodType, io: 'input' | 'output') => Json;

function toOperation(operationId: string, endpoint: Endpoint, toSchema: ToSchema): Json {
  return {
    operationId,
    tags: [endpoint.tag],
    summary: endpoint.summary,
    ...(endpoint.access === 'public' ? { security: [] } : {}),
    ...(endpoint.access === 'public' || endpoint.access === 'signed-in'
      ? {}
      : { 'x-permission': endpoint.access }),
    parameters: [
      ...toParameters(toSchema(endpoint.params, 'input'), 'path'),
      ...toParameters(toSchema(endpoint.query, 'input'), 'query'),
    ],
    ...(endpoint.body === NoBody
      ? {}
      : {
          requestBody: {
            required: !endpoint.body.safeParse(undefined).success,
            content: {
              [mediaTypeOf(endpoint.body)]: defined({
                schema: toSchema(endpoint.body, 'input'),
                example: endpoint.example,
              }),
            },
          },
        }),
    responses: {
      [String(endpoint.status)]:
        endpoint.response === NoContent
          ? { description: 'Success' }
          : {
              description: 'Success',
              content: {
                [mediaTypeOf(endpoint.response)]: { schema: toSchema(endpoint.response, 'output') },
              },
            },
      default: {
        description: 'Error',
        content: { [PROBLEM_MEDIA_TYPE]: { schema: toSchema(Problem, 'output') } },
      },
    },
  };
}

function mediaTypeOf(schema: z.ZodType): string {
  return schema === Bytes ? 'application/octet-stream' : 'application/json';
}

function toParameters(schema: Json, location: 'path' | 'query'): Json[] {
  const properties = (schema['properties'] ?? {}) as Record<string, Json>;
  const required = (schema['required'] ?? []) as readonly string[];
  return Object.entries(properties).map(([name, property]) => ({
    name,
    in: location,
    required: location === 'path' || required.includes(name),
    schema: property,
  }));
}

function collectDefinitions(definitions: Json, found: unknown): void {
  for (const [name, schema] of Object.entries((found ?? {}) as Json)) {
    const { $schema: _schema, id: _id, ...rest } = schema as Json;
    definitions[name] = rewriteRefs(rest);
  }
}

/** Rewrites references from JSON Schema's `$defs` to OpenAPI's `components.schemas`. */
function rewriteRefs(value: unknown): unknown {
  if (Array.isArray(value)) {
    return value.map(rewriteRefs);
  }
  if (typeof value !== 'object' || value === null) {
    return value;
  }
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [
      key,
      key === '$ref' && typeof item === 'string'
        ? item.replace(/^#\/\$defs\//, '#/components/schemas/')
        : rewriteRefs(item),
    ]),
  );
}
