import { SwarmError } from '@skep/kernel';
import { z } from 'zod';

import { compact, parseBody } from './body.ts';
import { decodeJsonHeader } from './json-header.ts';
import { DockerAuthConfig } from './registry-auth.ts';
import { formatTimeMs } from './timestamps.ts';

const StringMap = z.record(z.string(), z.string().nullable());

const StringList = z.array(z.string()).nullable();

const Outputs = z
  .array(z.object({ Type: z.string(), Attrs: z.record(z.string(), z.string()).nullish() }))
  .nullable();

const Ulimits = z.array(
  z.object({
    Name: z.string().default(''),
    Soft: z.number().default(0),
    Hard: z.number().default(0),
  }),
);

const RegistryConfig = z.record(z.string(), DockerAuthConfig);

/** The keys under which clients send Docker Hub credentials. */
const HUB_KEYS: readonly string[] = ['https://index.docker.io/v1/', 'index.docker.io', 'docker.io'];

/** A build cache record in `GET /system/df`. */
export interface DockerBuildCache {
  readonly ID: string;
  /** Before API 1.42. */
  readonly Parent?: string | undefined;
  /** Since API 1.42. */
  readonly Parents?: readonly string[] | undefined;
  readonly Type: string;
  readonly Description: string;
  readonly InUse: boolean;
  readonly Shared: boolean;
  readonly Size: number;
  readonly CreatedAt: string;
  readonly LastUsedAt: string | null;
  readonly UsageCount: number;
}

export const BUILD_CACHE_TYPES = { step: 'regular', mount: 'exec.cachemount', context: 'source.local' };

/** The engine's description of one build cache record. */
export interface BuildCacheInfo {
  readonly id: string;
  readonly kind: keyof typeof BUILD_CACHE_TYPES;
  readonly parent: string | undefined;
  readonly description: string;
  readonly isInUse: boolean;
  readonly isShared: boolean;
  readonly sizeBytes: number;
  readonly createdAtMs: number;
  readonly lastUsedAtMs: number;
  readonly usageCount: number;
}

export function buildCacheToDocker(record: BuildCacheInfo, hasParents: boolean): DockerBuildCache {
  const { parent } = record;
  return compact<DockerBuildCache>({
    ID: record.id,
    Parent: hasParents ? undefined : (parent ?? ''),
    Parents: hasParents && parent !== undefined ? [parent] : undefined,
    Type: BUILD_CACHE_TYPES[record.kind],
    Description: record.description,
    InUse: record.isInUse,
    Shared: record.isShared,
    Size: record.sizeBytes,
    CreatedAt: formatTimeMs(record.createdAtMs),
    LastUsedAt: formatTimeMs(record.lastUsedAtMs),
    UsageCount: record.usageCount,
  });
}

/** Parses the query parameter `buildargs` or `labels`: a JSON object of strings. Null values are omitted. */
export function parseStringMap(text: string | undefined, name: string): Record<string, string> {
  const values = parseBody(StringMap, parseJson(text, name, {}));
  return Object.fromEntries(
    Object.entries(values).flatMap(([key, value]) => (value === null ? [] : [[key, value] as const])),
  );
}

/** Parses a query parameter with a JSON list of strings, such as `cachefrom`. Null and absent mean empty. */
export function parseStringList(text: string | undefined, name: string): readonly string[] {
  return parseBody(StringList, parseJson(text, name, [])) ?? [];
}

export function parseBuildOutputs(
  text: string | undefined,
): readonly { readonly type: string; readonly attrs: Readonly<Record<string, string>> }[] {
  const outputs = parseBody(Outputs, parseJson(text, 'outputs', [])) ?? [];
  return outputs.map(({ Type, Attrs }) => ({ type: Type, attrs: Attrs ?? {} }));
}

export function parseBuildUlimits(
  text: string | undefined,
): readonly { readonly name: string; readonly soft: number; readonly hard: number }[] {
  return parseBody(Ulimits, parseJson(text, 'ulimits', [])).map(({ Name, Soft, Hard }) => ({
    name: Name,
    soft: Soft,
    hard: Hard,
  }));
}

/**
 * Decodes the `X-Registry-Config` header, which has the credentials for base images. Returns a lookup by registry host.
 * @throws SwarmError `invalid_argument`. The message never quotes the header.
 */
export function parseRegistryConfig(
  header: string | undefined,
): (registry: string) => DockerAuthConfig | undefined {
  if (header === undefined || header === '') {
    return () => undefined;
  }
  const json = decodeJsonHeader(header, 'X-Registry-Config');
  const entries = new Map(
    Object.entries(parseBody(RegistryConfig, json ?? {})).map(([key, auth]) => [hostOf(key), auth]),
  );
  return (registry) => entries.get(hostOf(registry));
}

function hostOf(key: string): string {
  return HUB_KEYS.includes(key) ? 'docker.io' : key.replace(/^https?:\/\//, '').replace(/\/.*$/, '');
}

function parseJson(text: string | undefined, name: string, fallback: unknown): unknown {
  if (text === undefined) {
    return fallback;
  }
  try {
    return JSON.parse(text) ?? fallback;
  } catch (error) {
    throw new SwarmError('invalid_argument', `error reading ${name}: must be valid JSON`, { cause: error });
  }
}
