import { request } from 'node:http';

import type { Operation } from './checker.ts';
import type { RegisterInput, RegisterOutput } from './register.ts';

const TIMEOUT_MS = 8_000;

export interface RecordedOperation extends Operation<RegisterInput, RegisterOutput> {
  readonly key: string;
}

interface ApiResponse {
  readonly status: number;
  readonly body: {
    readonly rev?: number;
    readonly version?: number;
    readonly code?: string;
    readonly spec?: { readonly labels?: Readonly<Record<string, string>> };
  };
}

/** Client that uses a config's label as a register, and the config's version as the register's version. */
export class RegisterClient {
  readonly #id: number;

  constructor(id: number) {
    this.#id = id;
  }

  /**
   * Runs an operation through a host's socket and records it. Returns undefined for a failed read and for a request
   * that was never sent. An in-doubt write has the output `unknown`.
   */
  async run(socketPath: string, key: string, input: RegisterInput): Promise<RecordedOperation | undefined> {
    const callMs = performance.now();
    const response = await call(socketPath, key, input).catch((error: unknown) => {
      return isRefused(error) ? ('refused' as const) : undefined;
    });
    if (response === 'refused') {
      return undefined;
    }
    const returnMs = performance.now();
    const output = response === undefined ? ({ kind: 'unknown' } as const) : outputOf(input, response);
    if (input.op === 'read' && output.kind !== 'value') {
      return undefined;
    }
    const end = output.kind === 'unknown' ? Infinity : returnMs;
    return { client: this.#id, key, input, output, callMs, returnMs: end };
  }
}

/** Reports whether the connection was refused, in which case the request was never sent. */
function isRefused(error: unknown): boolean {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  return code === 'ECONNREFUSED' || code === 'ENOENT';
}

function outputOf(input: RegisterInput, { status, body }: ApiResponse): RegisterOutput {
  if (status === 200 && input.op === 'read') {
    return { kind: 'value', value: body.spec?.labels?.['v'] ?? '', version: body.version ?? 0 };
  }
  if (status === 200 && body.rev !== undefined) {
    return { kind: 'written', version: body.rev };
  }
  return body.code === 'version_conflict' && input.op === 'cas' ? { kind: 'conflict' } : { kind: 'unknown' };
}

function call(socketPath: string, key: string, input: RegisterInput): Promise<ApiResponse> {
  const query = input.op === 'cas' ? `?version=${String(input.version)}` : '';
  const body = input.op === 'read' ? undefined : JSON.stringify({ labels: { v: input.value } });
  return new Promise((resolve, reject) => {
    const outgoing = request(
      {
        socketPath,
        method: input.op === 'read' ? 'GET' : 'PATCH',
        path: `/api/v1/configs/${key}${query}`,
        headers: {
          'content-type': 'application/json',
          ...(input.op === 'read' ? { 'x-skep-consistency': 'linearizable' } : {}),
        },
        signal: AbortSignal.timeout(TIMEOUT_MS),
      },
      (incoming) => {
        const chunks: Buffer[] = [];
        incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
        incoming.on('error', reject);
        incoming.on('end', () => {
          try {
            const text = Buffer.concat(chunks).toString();
            resolve({ status: incoming.statusCode ?? 0, body: JSON.parse(text) as ApiResponse['body'] });
          } catch (error) {
            reject(error instanceof Error ? error : new Error(String(error)));
          }
        });
      },
    );
    outgoing.on('error', reject);
    outgoing.end(body);
  });
}
