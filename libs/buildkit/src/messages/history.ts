import { codecsOf } from './codec.ts';
import type { Exporter, Time } from './control.ts';

/** The build history messages of `moby.buildkit.v1`. */
const SCHEMA = `
syntax = "proto3";

message Time { int64 seconds = 1; int32 nanos = 2; }
message Exporter { string type = 1; map<string, string> attrs = 2; }
message Failure { int32 code = 1; string message = 2; }
message Record {
  string ref = 1;
  string frontend = 2;
  map<string, string> frontendAttrs = 3;
  repeated Exporter exporters = 4;
  Failure error = 5;
  Time createdAt = 6;
  Time completedAt = 7;
  map<string, string> exporterResponse = 9;
  int32 cachedSteps = 15;
  int32 totalSteps = 16;
  int32 completedSteps = 17;
  int32 warnings = 19;
}
message Request { bool activeOnly = 1; string ref = 2; bool earlyExit = 3; repeated string filter = 4; int32 limit = 5; }
message Event { int32 type = 1; Record record = 2; }
message Update { string ref = 1; bool pinned = 2; bool delete = 3; bool finalize = 4; }
`;

export interface StepCounts {
  readonly cachedSteps: number;
  readonly totalSteps: number;
  readonly completedSteps: number;
  readonly warnings: number;
}
export interface HistoryRecord extends StepCounts {
  readonly ref: string;
  readonly frontend: string;
  readonly frontendAttrs: Readonly<Record<string, string>>;
  readonly exporters: readonly Exporter[];
  readonly error: { readonly code: number; readonly message: string } | null;
  readonly createdAt: Time;
  /** Null while the build runs. */
  readonly completedAt: Time | null;
  readonly exporterResponse: Readonly<Record<string, string>>;
}
export interface HistoryRequest {
  readonly activeOnly: boolean;
  readonly ref: string;
  /** End the stream after the existing records instead of following changes. */
  readonly earlyExit: boolean;
  readonly filter: readonly string[];
  readonly limit: number;
}
export interface HistoryEvent {
  /** One of {@link HISTORY_EVENT}. */
  readonly type: number;
  readonly record: HistoryRecord;
}
export interface HistoryUpdate {
  readonly ref: string;
  readonly pinned: boolean;
  readonly delete: boolean;
  readonly finalize: boolean;
}

export const HISTORY_EVENT = { started: 0, completed: 1, deleted: 2 } as const;

const codec = codecsOf(SCHEMA);

export const HISTORY = {
  record: codec<HistoryRecord>('Record'),
  request: codec<HistoryRequest>('Request'),
  event: codec<HistoryEvent>('Event'),
  update: codec<HistoryUpdate>('Update'),
};
