import { DatabaseError } from 'pg';

/** SQLSTATEs: connection exception, statement timeout, shutdown, too many connections, and a primary that became a standby. */
const SQLSTATE = /^(08\w{3}|57014|57P0[1235]|53300|25006)$/;
/** Codes of Node's sockets and of Prisma. */
const CLIENT_CODE =
  /^(ECONN\w+|ENOENT|EPIPE|ETIMEDOUT|EHOSTUNREACH|ENETUNREACH|ENOTFOUND|EAI_AGAIN|P10(01|02|08|11|17)|P2024)$/;
/** Kinds of the errors of Prisma's driver adapter. */
const ADAPTER_KIND =
  /^(DatabaseNotReachable|ConnectionClosed|SocketTimeout|TlsConnectionError|TooManyConnections)$/;

/** node-postgres raises these without a code. `outage.test.ts` checks them against the installed version. */
export const UNCODED_DRIVER_ERRORS: readonly string[] = [
  'Connection terminated',
  'Connection terminated unexpectedly',
  'Connection terminated due to connection timeout',
  'Query read timeout',
  'timeout expired',
  'timeout exceeded when trying to connect',
  'Client has encountered a connection error and is not queryable',
];

interface Failure {
  readonly code?: unknown;
  readonly originalCode?: unknown;
  readonly kind?: unknown;
  readonly cause?: unknown;
  readonly meta?: { readonly driverAdapterError?: unknown };
}

/** Whether an error of node-postgres or Prisma means that the connection to the server is lost. */
export function isOutage(error: unknown, depth = 0): boolean {
  if (typeof error !== 'object' || error === null || depth > 5) {
    return false;
  }
  if (error instanceof DatabaseError) {
    return SQLSTATE.test(error.code ?? '');
  }
  const { code, originalCode, kind, cause, meta } = error as Failure;
  return (
    CLIENT_CODE.test(String(code)) ||
    SQLSTATE.test(String(originalCode ?? code)) ||
    ADAPTER_KIND.test(String(kind)) ||
    (error instanceof Error && UNCODED_DRIVER_ERRORS.includes(error.message)) ||
    isOutage(cause ?? meta?.driverAdapterError, depth + 1)
  );
}
