import { FRONTEND, GRPC, GrpcError, isGrpcError, type RpcStatus } from '@skep/buildkit';
import { errorMessage, isSwarmError, type ErrorCode } from '@skep/kernel';

const SOURCE_TYPE = 'github.com/moby/buildkit/errdefs.Source+json';

/** Errors that clients handle by their code. All others are sent as `unknown` with only a message. */
const CODES: Partial<Readonly<Record<ErrorCode, number>>> = {
  cancelled: GRPC.cancelled,
  unimplemented: GRPC.unknown,
};

/** The Dockerfile that an error refers to. */
export interface SourceFile {
  readonly name: string;
  readonly text: string;
}

/** Converts an error to BuildKit's format, with the Dockerfile lines that the client shows with it. */
export function toGrpcError(error: unknown, file?: SourceFile): GrpcError {
  if (isGrpcError(error)) {
    return error;
  }
  const message = buildkitMessageOf(error);
  const code = (isSwarmError(error) ? CODES[error.code] : undefined) ?? GRPC.unknown;
  const lines = isSwarmError(error) ? linesOf(error.details['lines']) : undefined;
  if (file === undefined || lines === undefined) {
    return new GrpcError(code, message);
  }
  const source = {
    info: { filename: file.name, data: Buffer.from(file.text).toString('base64') },
    ranges: [{ start: { line: lines[0] }, end: { line: lines[1] } }],
  };
  const details = [{ type_url: SOURCE_TYPE, value: Buffer.from(JSON.stringify(source)) }];
  return new GrpcError(code, message, FRONTEND.status.encode({ code, message, details }));
}

/** Converts the error of a Return call. A client fails its build by returning the error that it received. */
export function returnedError(status: RpcStatus): GrpcError {
  return new GrpcError(status.code, status.message, FRONTEND.status.encode(status));
}

function buildkitMessageOf(error: unknown): string {
  if (isSwarmError(error)) {
    const { exitCode, command, missingPath } = error.details;
    if (typeof missingPath === 'string') {
      return `failed to compute cache key: ${JSON.stringify(missingPath)}: not found`;
    }
    if (typeof exitCode === 'number' && typeof command === 'string') {
      return `process ${JSON.stringify(command)} did not complete successfully: exit code: ${String(exitCode)}`;
    }
  }
  return errorMessage(error);
}

export function linesOf(value: unknown): readonly [number, number] | undefined {
  if (!Array.isArray(value)) {
    return undefined;
  }
  const [first, last] = value as readonly unknown[];
  return typeof first === 'number' && typeof last === 'number' ? [first, last] : undefined;
}
