export { openTunnel } from './grpc/byte-tunnel.ts';
export { GrpcClient, type CallOptions, type GrpcRequest } from './grpc/client.ts';
export { FrameReader, frameMessage } from './grpc/frames.ts';
export type { GrpcMetadata } from './grpc/metadata.ts';
export { serveGrpc, type GrpcCall, type GrpcMethod, type GrpcServer } from './grpc/server.ts';
export { GRPC, GrpcError, isGrpcError } from './grpc/status.ts';
export { unaryMethod, serverStreamingMethod } from './grpc/methods.ts';
export {
  CONTROL,
  toTime,
  type Definition,
  type Exporter,
  type PruneRequest,
  type SolveRequest,
  type StatusResponse,
  type Time,
  type UsageRecord,
  type Vertex,
  type VertexStatus,
} from './messages/control.ts';
export { FRONTEND, type FrontendSolve, type RpcStatus } from './messages/frontend.ts';
export {
  HISTORY,
  HISTORY_EVENT,
  type HistoryEvent,
  type HistoryRecord,
  type StepCounts,
} from './messages/history.ts';
export { FILE_MODE, SESSION, SESSION_ID_HEADER, hasMode, type FileStat } from './messages/session.ts';
export { receiveFiles, type ReceivedFile } from './files/receive-files.ts';
export { sendFiles, toGoMode } from './files/send-files.ts';
