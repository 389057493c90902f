import { codecsOf } from './codec.ts';

/** The subset of `moby.buildkit.v1` that Docker clients use. Field numbers match BuildKit's, but names can differ. */
const SCHEMA = `
syntax = "proto3";

message Empty {}
message Bytes { bytes data = 1; }
message Time { int64 seconds = 1; int32 nanos = 2; }
message Platform { string architecture = 1; string os = 2; string variant = 3; }

message Worker { string id = 1; map<string, string> labels = 2; repeated Platform platforms = 3; }
message Workers { repeated Worker workers = 1; }
message Version { string package = 1; string version = 2; string revision = 3; }
message Info { Version buildkit = 1; }

message OpMetadata {}
message Definition { repeated bytes def = 1; map<string, OpMetadata> metadata = 2; }
message Exporter { string type = 1; map<string, string> attrs = 2; }
message CacheEntry { string type = 1; map<string, string> attrs = 2; }
message CacheOptions { repeated CacheEntry exports = 4; repeated CacheEntry imports = 5; }
message SourcePolicy { repeated bytes rules = 2; }
message SolveRequest {
  string ref = 1;
  Definition definition = 2;
  string exporterDeprecated = 3;
  map<string, string> exporterAttrsDeprecated = 4;
  string session = 5;
  string frontend = 6;
  map<string, string> frontendAttrs = 7;
  CacheOptions cache = 8;
  repeated string entitlements = 9;
  map<string, Definition> frontendInputs = 10;
  bool internal = 11;
  SourcePolicy sourcePolicy = 12;
  repeated Exporter exporters = 13;
  bool enableSessionExporter = 14;
  string sourcePolicySession = 15;
  int64 compatibilityVersion = 16;
}
message SolveResponse { map<string, string> exporterResponse = 1; }

message StatusRequest { string ref = 1; }
message Vertex {
  string digest = 1;
  repeated string inputs = 2;
  string name = 3;
  bool cached = 4;
  Time started = 5;
  Time completed = 6;
  string error = 7;
}
message VertexStatus {
  string id = 1;
  string vertex = 2;
  string name = 3;
  int64 current = 4;
  int64 total = 5;
  Time timestamp = 6;
  Time started = 7;
  Time completed = 8;
}
message VertexLog { string vertex = 1; Time timestamp = 2; int64 stream = 3; bytes msg = 4; }
message SourceInfo { string filename = 1; bytes data = 2; }
message Position { int32 line = 1; }
message Range { Position start = 1; Position end = 2; }
message VertexWarning {
  string vertex = 1;
  int64 level = 2;
  bytes short = 3;
  repeated bytes detail = 4;
  string url = 5;
  SourceInfo info = 6;
  repeated Range ranges = 7;
}
message StatusResponse {
  repeated Vertex vertexes = 1;
  repeated VertexStatus statuses = 2;
  repeated VertexLog logs = 3;
  repeated VertexWarning warnings = 4;
}

message UsageFilter { repeated string filter = 1; int64 ageLimit = 2; }
message PruneRequest {
  repeated string filter = 1;
  bool all = 2;
  int64 keepDuration = 3;
  int64 reservedSpace = 4;
  int64 maxUsedSpace = 5;
  int64 minFreeSpace = 6;
}
message UsageRecord {
  string id = 1;
  bool mutable = 2;
  bool inUse = 3;
  int64 size = 4;
  Time createdAt = 6;
  Time lastUsedAt = 7;
  int64 usageCount = 8;
  string description = 9;
  string recordType = 10;
  bool shared = 11;
  repeated string parents = 12;
}
message Usage { repeated UsageRecord records = 1; }
`;

export interface Empty {
  readonly never?: never;
}
export interface Bytes {
  readonly data: Uint8Array;
}
export interface Time {
  readonly seconds: string | number;
  readonly nanos: number;
}
export interface Platform {
  readonly architecture: string;
  readonly os: string;
  readonly variant: string;
}
export interface Workers {
  readonly workers: readonly {
    readonly id: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly platforms: readonly Platform[];
  }[];
}
export interface Info {
  readonly buildkit: { readonly package: string; readonly version: string; readonly revision: string };
}
/** An LLB definition. It can be empty. */
export interface Definition {
  readonly def: readonly Uint8Array[];
  readonly metadata: Readonly<Record<string, Empty>>;
}
export interface Exporter {
  readonly type: string;
  readonly attrs: Readonly<Record<string, string>>;
}
export interface SolveRequest {
  readonly ref: string;
  readonly definition: Definition | null;
  /** Before buildx 0.13, clients send this field and the next instead of `exporters`. */
  readonly exporterDeprecated: string;
  readonly exporterAttrsDeprecated: Readonly<Record<string, string>>;
  readonly session: string;
  readonly frontend: string;
  readonly frontendAttrs: Readonly<Record<string, string>>;
  readonly entitlements: readonly string[];
  readonly frontendInputs: Readonly<Record<string, Definition>>;
  readonly internal: boolean;
  readonly exporters: readonly Exporter[];
  readonly cache: { readonly exports: readonly CacheEntry[]; readonly imports: readonly CacheEntry[] } | null;
  readonly sourcePolicy: SourcePolicy | null;
  readonly sourcePolicySession: string;
  readonly enableSessionExporter: boolean;
  readonly compatibilityVersion: string | number;
}
export interface CacheEntry {
  readonly type: string;
  readonly attrs: Readonly<Record<string, string>>;
}
export interface SourcePolicy {
  readonly rules: readonly Uint8Array[];
}
export interface SolveResponse {
  readonly exporterResponse: Readonly<Record<string, string>>;
}
export interface StatusRequest {
  readonly ref: string;
}
/** A build step. Each message replaces the previous one with the same digest. */
export interface Vertex {
  readonly digest: string;
  readonly name: string;
  readonly inputs?: readonly string[];
  readonly cached?: boolean;
  readonly started?: Time;
  readonly completed?: Time;
  readonly error?: string;
}
/** The progress of a transfer within a step. */
export interface VertexStatus {
  readonly id: string;
  readonly vertex: string;
  readonly name?: string;
  readonly current: string | number;
  readonly total?: string | number;
  readonly timestamp: Time;
  readonly started: Time;
  readonly completed?: Time;
}
export interface VertexLog {
  readonly vertex: string;
  readonly timestamp: Time;
  /** 1 for stdout, 2 for stderr. */
  readonly stream: string | number;
  readonly msg: Uint8Array;
}
export interface VertexWarning {
  readonly vertex: string;
  readonly level: string | number;
  readonly short: Uint8Array;
  readonly detail?: readonly Uint8Array[];
  readonly url?: string;
  readonly info?: { readonly filename: string; readonly data: Uint8Array } | null;
  readonly ranges?: readonly Readonly<Record<'start' | 'end', { readonly line: number }>>[];
}
export interface StatusResponse {
  readonly vertexes: readonly Vertex[];
  readonly statuses: readonly VertexStatus[];
  readonly logs: readonly VertexLog[];
  readonly warnings: readonly VertexWarning[];
}
export interface UsageFilter {
  readonly filter: readonly string[];
  /** Minimum time since the last use, in nanoseconds. */
  readonly ageLimit: string | number;
}
export interface PruneRequest {
  readonly filter: readonly string[];
  readonly all: boolean;
  /** Nanoseconds. */
  readonly keepDuration: string | number;
  readonly reservedSpace: string | number;
  readonly maxUsedSpace: string | number;
  readonly minFreeSpace: string | number;
}
export interface UsageRecord {
  readonly id: string;
  readonly mutable: boolean;
  readonly inUse: boolean;
  readonly size: string | number;
  readonly createdAt: Time;
  readonly lastUsedAt: Time;
  readonly usageCount: string | number;
  readonly description: string;
  /** `regular`, `source.local`, `exec.cachemount`. */
  readonly recordType: string;
  readonly shared: boolean;
  readonly parents: readonly string[];
}
export interface Usage {
  readonly records: readonly UsageRecord[];
}

const codec = codecsOf(SCHEMA);

export const CONTROL = {
  empty: codec<Empty>('Empty'),
  bytes: codec<Bytes>('Bytes'),
  workers: codec<Workers>('Workers'),
  info: codec<Info>('Info'),
  solveRequest: codec<SolveRequest>('SolveRequest'),
  solveResponse: codec<SolveResponse>('SolveResponse'),
  statusRequest: codec<StatusRequest>('StatusRequest'),
  statusResponse: codec<StatusResponse>('StatusResponse'),
  usageFilter: codec<UsageFilter>('UsageFilter'),
  pruneRequest: codec<PruneRequest>('PruneRequest'),
  usage: codec<Usage>('Usage'),
  usageRecord: codec<UsageRecord>('UsageRecord'),
};

export function toTime(atMs: number): Time {
  const seconds = Math.floor(atMs / 1000);
  return { seconds, nanos: Math.round((atMs - seconds * 1000) * 1e6) };
}
