import type { BodyOf, Operation, ParamsOf, QueryOf, ResponseOf } from '@skep/contract';
import { followPages } from '@skep/contract/all-pages';

import { useWaitForRevision } from '../live/live.tsx';
import { apiUrl, openResponse, request } from './http.ts';
import { endpointOf } from './operations.ts';

export interface CallOptions<O extends Operation> {
  readonly params?: ParamsOf<O>;
  readonly query?: QueryOf<O>;
  readonly body?: BodyOf<O>;
  readonly signal?: AbortSignal;
  /** Replaces the selected project. An empty string names none. */
  readonly project?: string;
}

function fillPath(path: string, params: Readonly<Record<string, unknown>>): string {
  return path.replace(/:(\w+)/g, (_, name: string) => encodeURIComponent(String(params[name])));
}

/** Calls one operation of the REST API with the types of the contract. Throws ApiError. */
export async function call<O extends Operation>(
  operation: O,
  { params, ...options }: CallOptions<O> = {},
): Promise<ResponseOf<O>> {
  const [method, path] = endpointOf(operation);
  const [url, isPlan] = [fillPath(path, params ?? {}), path.endsWith('/plan')];
  const body = await followPages(operation, options.query ?? {}, (paging) =>
    request(method, url, { ...options, isPlan, query: { ...options.query, ...paging } }),
  );
  return body as ResponseOf<O>;
}

/** Calls an operation whose response is a stream, and returns its text. Throws ApiError. */
export async function openStream<O extends Operation>(
  operation: O,
  { params, ...options }: CallOptions<O>,
): Promise<ReadableStream<string>> {
  const [method, path] = endpointOf(operation);
  const { body } = await openResponse(method, fillPath(path, params ?? {}), options);
  return (body ?? new Blob().stream()).pipeThrough(new TextDecoderStream());
}

/** Returns the URL of a `GET` operation, for download links. */
export function operationUrl<O extends Operation>(
  operation: O,
  { params, query }: { readonly params: ParamsOf<O>; readonly query?: QueryOf<O> },
): string {
  return apiUrl(fillPath(endpointOf(operation)[1], params), query);
}

/** The operations whose response has the revision of their change. */
type WriteOperation = { [O in Operation]: ResponseOf<O> extends { rev: number } ? O : never }[Operation];

/** Returns a variant of {@link call} that also waits until the live store has the change (read-your-writes). */
export function useSyncedCall() {
  const waitForRevision = useWaitForRevision();
  return async <O extends WriteOperation>(operation: O, options: CallOptions<O>): Promise<ResponseOf<O>> => {
    const response = await call(operation, options);
    await waitForRevision(response.rev);
    return response;
  };
}
