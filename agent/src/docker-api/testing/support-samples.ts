import * as api from '@skep/docker-api';
import { mergePatch } from '@skep/kernel';
import { z } from 'zod';

import { formatPath, type Row } from '../support/rows.ts';
import type { ProbeRequest } from './support-probe.ts';

/** The first rule whose pattern matches applies. */
type Rules<T> = readonly (readonly [RegExp, T])[];

function lookUp<T>(rules: Rules<T>, key: string): T | undefined {
  return rules.find(([pattern]) => pattern.test(key))?.[1];
}

/** The schema and the smallest valid body of each endpoint that takes JSON. */
const BODIES: Rules<readonly [z.ZodType, object]> = [
  [/containers\/create/, [api.DockerContainerCreate, { Image: 'busybox' }]],
  [/containers.*update/, [api.DockerContainerUpdate, {}]],
  [/\/exec$/, [api.DockerExecCreate, { Cmd: ['true'] }]],
  [/exec.*start/, [api.DockerExecStart, {}]],
  [
    /commit/,
    [api.DockerContainerCreate.omit({ HostConfig: true, NetworkingConfig: true, Runtime: true }), {}],
  ],
  [/networks\/create/, [api.DockerNetworkCreate, { Name: 'new' }]],
  [/\/connect/, [api.DockerNetworkConnect, { Container: 'running' }]],
  [/disconnect/, [api.DockerNetworkDisconnect, { Container: 'running' }]],
  [/volumes\/create/, [api.DockerVolumeCreate, {}]],
  [/auth/, [api.DockerAuthConfig, { username: 'me', password: 'right' }]],
  [/swarm\/init/, [api.DockerSwarmInit, {}]],
  [/swarm\/join/, [api.DockerSwarmJoin, { RemoteAddrs: ['manager'], JoinToken: 'SWMTKN-1-a' }]],
  [/swarm\/update/, [api.DockerSwarmSpec, {}]],
  [/unlock$/, [api.DockerSwarmUnlock, {}]],
  [/POST \/nodes/, [api.DockerNodeSpec, { Role: 'manager', Availability: 'active' }]],
  [
    /POST \/services/,
    [api.DockerServiceSpec, { Name: 'new', TaskTemplate: { ContainerSpec: { Image: 'busybox' } } }],
  ],
  [/(secrets|configs)\/create/, [api.DockerPayloadSpec, { Name: 'new', Data: 'eA==' }]],
  [/(secrets|configs).*update/, [api.DockerPayloadSpec, {}]],
];

/** Other request fields that a field needs to take effect. Patterns match `METHOD /path location:field`. */
const CONTEXTS: Rules<ProbeRequest> = [
  [/query:outputs/, { query: { version: '2', q: '1' } }],
  [/logs query:stdout/, { query: { stderr: '1' } }],
  [/logs /, { query: { stdout: '1' } }],
  [/attach query:std/, { query: { stream: '1' } }],
  [/stats query:one-shot/, { query: { stream: '0' } }],
  [/stats /, { query: { stream: '0', 'one-shot': '1' } }],
  [/query:limit/, { query: { all: '1', term: 'o' } }],
  [/archive /, { query: { path: '/' } }],
  [/images\/json query:filter/, { version: '/v1.40' }],
  [/images\/create query:(repo|message|changes)/, { query: { fromSrc: '-' } }],
  [/images\/create (?!query:fromSrc)/, { query: { fromImage: 'busybox', tag: 'latest' } }],
  [/images\/get /, { query: { names: 'busybox' } }],
  [/search /, { query: { term: 'o' } }],
  [/(tag|commit) /, { query: { container: 'running', repo: 'new' } }],
  [/images\/prune filter:(?!dangling)/, { filter: { dangling: 'false' } }],
  [/events /, { query: { until: '1800000000' } }],
  [/VolumeDriver/, { body: { HostConfig: { Binds: ['data:/data'] } } }],
  [/create .*ConsoleSize|exec .*ConsoleSize/, { body: { Tty: true } }],
  [/init body:.*SigningCAKey/, { body: { Spec: { CAConfig: { SigningCACert: 'a' } } } }],
  [/update body:.*SigningCAKey/, { body: { CAConfig: { SigningCACert: 'a' } } }],
  [/services.*update /, { body: { Name: 'seeded' } }],
  [/body:Ingress/, { body: { Driver: 'overlay' } }],
  [/body:EnableIPv4/, { body: { EnableIPv6: true } }],
];

/** Required siblings. Patterns match the path of an object, then ` > ` and the key that the probe sets in it. */
const SIBLINGS: Rules<object> = [
  [/Mounts\[] > BindOptions/, { Type: 'bind', Source: '/a', Target: '/a', ReadOnly: true }],
  [/Mounts\[] > TmpfsOptions/, { Type: 'tmpfs', Target: '/a' }],
  [/Mounts\[] > ImageOptions/, { Type: 'image', Source: 'busybox', Target: '/a' }],
  [/Mounts\[] > VolumeOptions/, { Type: 'volume', Source: 'data', Target: '/a' }],
  [/Mounts\[] >/, { Type: 'volume', Target: '/a' }],
  [/> MaximumRetryCount/, { Name: 'on-failure' }],
  [/Blkio\w+\[] >/, { Path: '/dev/a', Rate: 1 }],
  [/DeviceRequests\[] > (?!Capabilities)/, { Capabilities: [['gpu']] }],
  [/Secrets\[] >/, { SecretID: 'a', SecretName: 'a', File: {} }],
  [/Configs\[] >/, { ConfigID: 'a', ConfigName: 'a', File: {} }],
  [/TaskTemplate.LogDriver > Options/, { Name: 'local' }],
  [/Networks\[] > DriverOpts/, { Target: 'overlay' }],
  [/Networks\[] >/, { Target: 'host' }],
  [/IPAM\.Config\[] >/, { Subnet: '10.1.0.0/24' }],
  [/ExternalCAs\[] >/, { Protocol: 'cfssl', URL: 'https://ca.test', CACert: 'a' }],
  [/> Profile/, { Mode: 'custom' }],
];

const CREDENTIALS = { username: 'me', password: 'right' };

/** Values for the fields that do not accept an arbitrary value of their type. */
const VALUES: Rules<unknown> = [
  [/X-Registry-Auth/, btoa(JSON.stringify(CREDENTIALS))],
  [/X-Registry-Config/, btoa(JSON.stringify({ 'docker.io': CREDENTIALS }))],
  [/events query:since/, '1800000001'],
  [/query:platforms?$/, 'linux/arm64'],
  [/query:(name|tag|repo|detachKeys)$/, 'sample'],
  [/query:(names|fromImage)$|[:.]Image$/, 'other'],
  [/query:fromSrc/, '-'],
  [/update query:version/, '0'],
  [/query:pause/, '0'],
  [/query:condition/, 'next-exit'],
  [/query:rollback/, 'previous'],
  [/query:scope|body:Scope/, 'swarm'],
  [/query:type/, 'volume'],
  [/query:(buildargs|labels)/, '{"a":"b"}'],
  [/query:outputs/, '[{"Type":"cacheonly"}]'],
  [/query:cachefrom/, '["a"]'],
  [/query:ulimits/, '[{"Name":"nofile"}]'],
  [/containers\/json filter:(before|since)/, 'running'],
  [/filter:(before|since)/, 'busybox'],
  [/filter:label!|tasks filter:service/, 'seeded'],
  [/tasks filter:node/, 'h1'],
  [/(images\/prune|volumes) filter:dangling|filter:private/, 'false'],
  [/filter:status|body:Container$|VolumesFrom/, 'exited'],
  [/filter:health/, 'healthy'],
  [/filter:membership/, 'pending'],
  [/filter:role|body:Role/, 'worker'],
  [/filter:desired-state/, 'shutdown'],
  [/networks\/? filter:type/, 'custom'],
  [/filter:(id|name|ancestor)$/, 'sample'],
  [/filter:(inuse|shared)/, 'true'],
  [/ (query|filter):/, '1'],
  [/Mounts\[]\.Type/, 'tmpfs'],
  [/Mounts\[]\.Target|WorkingDir/, '/sample'],
  [/update body:BlkioDevice/, [{ Path: '/dev/a', Rate: 1 }]],
  [/LogDriver\.Name/, 'local'],
  [/LogDriver\.Options/, { 'max-size': '1m' }],
  [/(secrets|configs).*Driver/, { Name: 'sample' }],
  [/Constraints/, 'node.role==manager'],
  [/Propagation/, 'rshared'],
  [/TmpfsOptions\.Options/, [['exec']]],
  [/\.Capabilities/, [['gpu']]],
  [/ConsoleSize/, [24, 80]],
  [/ExposedPorts/, { '80/tcp': {} }],
  [/:Volumes/, { '/a': {} }],
  [/\.Tmpfs$/, { '/a': '' }],
  [/Binds/, '/a:/a'],
  [/ExtraHosts/, 'a:10.0.0.1'],
  [/\.Hosts/, '10.0.0.1 a'],
  [/(Cgroupns|Ipc|Pid|UTS|Userns)Mode/, 'host'],
  [/MacAddress/, '02:00:00:00:00:01'],
  [/IPv4Address/, '172.17.0.9'],
  [/LinkLocalIPs/, '169.254.0.2'],
  [/IPv6Address/, 'fd00::2'],
  [/VolumeDriver/, 'local'],
  [/HostPort/, '80'],
  [/DetachKeys/, 'ctrl-a'],
  [/Healthcheck.*(Interval|Timeout|Period)|GracePeriod/, 2e9],
  [/RestartPolicy\.Condition/, 'none'],
  [/Networks\[]\.Target|networks\/create body:Driver/, 'overlay'],
  [/ConfigFrom/, 'seeded'],
  [/EnableIPv4/, false],
  [/EndpointSpec\.Mode/, 'dnsrr'],
  [/Templating\.Name/, 'golang'],
  [/Availability/, 'drain'],
  [/JoinToken/, 'SWMTKN-1-b'],
  [/body:auth/, btoa('you:right')],
];

interface JsonSchema {
  readonly type?: string;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly JsonSchema[];
  readonly items?: JsonSchema;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly additionalProperties?: JsonSchema;
}

/** A leaf is a field that contains no named fields. */
function leavesOf(wrapped: JsonSchema | undefined, path: readonly string[]): [string, JsonSchema][] {
  const schema = wrapped?.anyOf?.[0] ?? wrapped;
  if (schema === undefined) {
    return [];
  }
  const named = Object.entries(schema.properties ?? {}).flatMap(([name, field]): [string, JsonSchema][] => {
    const nested = leavesOf(field, [...path, name]);
    return nested.length > 0 ? nested : [[formatPath([...path, name]), field.anyOf?.[0] ?? field]];
  });
  return [
    ...named,
    ...leavesOf(schema.items, [...path, '[]']),
    ...leavesOf(schema.additionalProperties, [...path, '*']),
  ];
}

const SCHEMA_FIELDS: Rules<ReadonlyMap<string, JsonSchema>> = BODIES.map(([pattern, [schema]]) => [
  pattern,
  new Map(leavesOf(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }) as JsonSchema, [])),
]);

/** The fields that the server parses in the body of `endpoint`, by path. */
export function schemaFields(endpoint: string): ReadonlyMap<string, JsonSchema> {
  return lookUp(SCHEMA_FIELDS, endpoint) ?? new Map();
}

function sampleOf(schema: JsonSchema | undefined, preset: unknown): unknown {
  if (schema?.type === 'array' && !Array.isArray(preset)) {
    return [preset ?? 'sample'];
  }
  const byType: Record<string, unknown> = { number: 20, integer: 20, boolean: true, object: { a: 'b' } };
  return preset ?? schema?.enum?.at(-1) ?? byType[schema?.type ?? ''] ?? 'sample';
}

function nest(path: readonly string[], value: unknown): unknown {
  return path.reduceRight((inner, step, index) => {
    if (step === '[]') {
      return [inner];
    }
    const mapKey = path.includes('PortBindings') ? '80/tcp' : 'bridge';
    const siblings = lookUp(SIBLINGS, `${formatPath(path.slice(0, index))} > ${step}`);
    return { ...siblings, ...(inner === undefined ? {} : { [step === '*' ? mapKey : step]: inner }) };
  }, value);
}

/** A sample value for one field of one endpoint, with a request builder. */
export interface FieldSample {
  /** `METHOD /path location:field`. */
  readonly title: string;
  readonly path: string;
  /** A value that is not the default. */
  readonly value: unknown;
  /** Returns a request in which only this field depends on `value`. Undefined leaves the field as in the base request. */
  readonly request: (value: unknown) => ProbeRequest;
}

export function sampleFor(endpoint: string, { location, parent }: Row, name: string): FieldSample {
  const [key = '', only] = name.split('=');
  const path = formatPath([...parent, key]);
  const title = `${endpoint} ${location}:${formatPath([...parent, name])}`;
  const base = mergePatch({ body: lookUp(BODIES, endpoint)?.[1] }, lookUp(CONTEXTS, title) ?? {});
  return {
    title,
    path,
    value: only ?? sampleOf(schemaFields(endpoint).get(path), lookUp(VALUES, title)),
    request: (value) => mergePatch(base, { [location]: nest([...parent, key], value) }) as ProbeRequest,
  };
}
