import { codecsOf } from './codec.ts';
import type { Definition, SourcePolicy } from './control.ts';

/** The required subset of the gateway API (`moby.buildkit.v1.frontend`) and of the LLB operations in its results. */
const SCHEMA = `
syntax = "proto3";

message Capability { string id = 1; bool enabled = 2; }
message Pong { repeated Capability frontend = 1; repeated Capability steps = 2; }

message OpMetadata {}
message Definition { repeated bytes def = 1; map<string, OpMetadata> metadata = 2; }
message SourcePolicy { repeated bytes rules = 2; }
message FrontendSolve {
  Definition definition = 1;
  string frontend = 2;
  map<string, string> options = 3;
  map<string, Definition> inputs = 13;
  repeated SourcePolicy sourcePolicies = 15;
}
message Ref { string id = 1; Definition def = 2; }
message Result { Ref ref = 3; map<string, bytes> metadata = 10; }
message FrontendSolveResponse { Result result = 3; }

message StatFile { string path = 2; }

message Detail { string type_url = 1; bytes value = 2; }
message Status { int32 code = 1; string message = 2; repeated Detail details = 3; }
message Return { Result result = 1; Status error = 2; }

message Input { string digest = 1; int64 index = 2; }
message Source { string identifier = 1; }
message StepPlatform { string architecture = 1; string os = 2; string variant = 3; }
message Step { repeated Input inputs = 1; Source source = 3; StepPlatform platform = 10; }
`;

export interface Capability {
  readonly id: string;
  readonly enabled: boolean;
}
export interface Pong {
  readonly frontend: readonly Capability[];
  readonly steps: readonly Capability[];
}
export interface FrontendSolve {
  readonly definition: Definition | null;
  readonly frontend: string;
  readonly options: Readonly<Record<string, string>>;
  readonly inputs: Readonly<Record<string, Definition>>;
  readonly sourcePolicies?: readonly SourcePolicy[];
}
/** The result of a build. `ref` is null if it produced no image. */
export interface BuildResultRef {
  readonly ref: { readonly id: string; readonly def: Definition | null } | null;
  readonly metadata: Readonly<Record<string, Uint8Array>>;
}
export interface FrontendSolveResponse {
  readonly result: Partial<BuildResultRef>;
}
/** `google.rpc.Status` */
export interface RpcStatus {
  readonly code: number;
  readonly message: string;
  readonly details: readonly { readonly type_url: string; readonly value: Uint8Array }[];
}
export interface Return {
  readonly result: BuildResultRef | null;
  readonly error: RpcStatus | null;
}
/** An LLB operation (`pb.Op`). Only source operations are decoded. */
export interface Step {
  readonly inputs: readonly { readonly digest: string; readonly index: string | number }[];
  readonly source: { readonly identifier: string } | null;
  readonly platform: { readonly architecture: string; readonly os: string; readonly variant: string } | null;
}

const codec = codecsOf(SCHEMA);

/** Codecs of the gateway API. */
export const FRONTEND = {
  pong: codec<Pong>('Pong'),
  solve: codec<FrontendSolve>('FrontendSolve'),
  solveResponse: codec<FrontendSolveResponse>('FrontendSolveResponse'),
  return: codec<Return>('Return'),
  statFile: codec<{ readonly path: string }>('StatFile'),
  status: codec<RpcStatus>('Status'),
  step: codec<Step>('Step'),
};
