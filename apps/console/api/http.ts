import type { FieldProblem } from '@skep/contract';
import { ALL_PROJECTS, DEFAULT_PROJECT } from '@skep/model/project-names';

import { requestProject } from './project.ts';

/** RFC 9457 problem details of an error response. */
export interface Problem {
  readonly title: string;
  readonly status: number;
  readonly code: string;
  readonly detail?: string;
  readonly hint?: string;
  /** The request path. */
  readonly instance?: string;
  readonly requestId?: string;
  readonly errors?: readonly FieldProblem[];
  readonly rev?: number;
  readonly [extension: string]: unknown;
}

/** An error response or a network failure. `problem.code` is stable, and `ui/status/problem.tsx` translates it. */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  readonly problem: Problem;
  /** The body of the request. A form finds the field of an error by the value that it sent. */
  readonly sent: unknown;

  constructor(problem: Problem, sent?: unknown) {
    super(problem.detail ?? problem.title);
    this.problem = problem;
    this.sent = sent;
  }
}

/** Query parameters. An array is sent as a repeated parameter. */
export type Query = Readonly<
  Record<string, string | number | boolean | readonly (string | number | boolean)[] | undefined>
>;

export interface RequestOptions {
  /** Sent as JSON, except for a `Blob`, which is sent as raw bytes. */
  readonly body?: unknown;
  readonly query?: Query;
  readonly signal?: AbortSignal;
  /** Replaces the selected project. An empty string names none. */
  readonly project?: string;
  /** A plan is a POST that changes nothing, so it is retried like a read. */
  readonly isPlan?: boolean;
}

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

let signIn: (() => Promise<void>) | undefined;

/** Registers the handler for an expired session. Its promise resolves after the user has signed in again. */
export function onUnauthenticated(handler: (() => Promise<void>) | undefined): void {
  signIn = handler;
}

/** The retries last until the state stream has noticed a lost manager. */
const READ_RETRIES = 3;
const READ_RETRY_MS = 1_000;
const pendingReads = new Set<AbortController>();
let isManagerLost = false;

/** Reports the state of the stream. When it has reconnected, the reads that wait for the lost manager start again. */
export function setManagerLost(isLost: boolean): void {
  if (isManagerLost && !isLost) {
    pendingReads.forEach((read) => read.abort());
  }
  isManagerLost = isLost;
}

/** Returns the URL of a request. Unlike a header, its `project` parameter also works for downloads and WebSockets. */
export function apiUrl(path: string, query: Query = {}, project = requestProject() ?? ''): string {
  const search = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) {
    for (const each of typeof value === 'object' ? value : [value]) {
      if (each !== undefined) {
        search.append(key, String(each));
      }
    }
  }
  if (project !== '' && !search.has('project')) {
    search.set('project', project);
  }
  const text = search.toString();
  return `/api/v1${path}${text === '' ? '' : `?${text}`}`;
}

export function socketUrl(path: string, project?: string): string {
  const url = new URL(apiUrl(path, {}, project), window.location.href);
  url.protocol = url.protocol === 'https:' ? 'wss:' : 'ws:';
  return url.href;
}

/** Adds the selected project to a `swarm` command, which would otherwise act in the default project. */
export function commandInProject(command: string): string {
  const project = requestProject() ?? DEFAULT_PROJECT;
  return project === DEFAULT_PROJECT || project === ALL_PROJECTS
    ? command
    : command.replaceAll(
        /(?<=^|\| |&& )swarm (?!project |role |user |login )/gm,
        `swarm --project ${project} `,
      );
}

/** Returns undefined if no manager responds. */
async function sendOnce(
  method: Method,
  path: string,
  { body, query, project, signal }: RequestOptions,
  restart: AbortSignal | undefined,
): Promise<Response | undefined> {
  const headers: Record<string, string> = {
    accept: 'application/json',
    'x-requested-with': 'console',
    // Browsers and proxies resend a request whose connection fails. The leader applies an ID only once.
    'x-skep-write-id': crypto.getRandomValues(new Uint32Array(3)).join('-'),
    // The console's language can differ from the browser's.
    'accept-language': document.documentElement.lang,
  };
  if (body !== undefined) {
    headers['content-type'] = body instanceof Blob ? 'application/octet-stream' : 'application/json';
  }
  const response = await fetch(apiUrl(path, query, project), {
    method,
    headers,
    credentials: 'same-origin',
    ...(body === undefined ? {} : { body: body instanceof Blob ? body : JSON.stringify(body) }),
    signal: AbortSignal.any([signal, restart].filter((each) => each !== undefined)),
  }).catch(() => undefined);
  // A manager's errors are JSON. Other responses with these codes come from a proxy that has lost the manager.
  const isJson = response?.headers.get('content-type')?.includes('json') === true;
  return !isJson && [502, 503, 504].includes(response?.status ?? 0) ? undefined : response;
}

/** Retries a read until a manager responds. A write is never retried, because it may have been applied. */
async function send(method: Method, path: string, options: RequestOptions, retries = 0): Promise<Response> {
  const isRead = method === 'GET' || options.isPlan === true;
  const restart = new AbortController();
  pendingReads.add(restart);
  const response = await sendOnce(method, path, options, isRead ? restart.signal : undefined);
  pendingReads.delete(restart);
  if (response !== undefined) {
    return response;
  }
  const abort: unknown = options.signal?.reason;
  if (abort instanceof DOMException && abort.name === 'AbortError') {
    throw abort;
  }
  const isRestarted = restart.signal.aborted;
  if (!isRead || abort !== undefined || (retries >= READ_RETRIES && !isManagerLost)) {
    throw new ApiError({ title: 'No response', status: 0, code: isRead ? 'unreachable' : 'unconfirmed' });
  }
  await new Promise((resolve) => setTimeout(resolve, isRestarted ? 0 : READ_RETRY_MS));
  return send(method, path, options, isManagerLost || isRestarted ? 0 : retries + 1);
}

async function toProblem(response: Response): Promise<Problem> {
  const fallback: Problem = {
    title: response.statusText === '' ? `HTTP ${String(response.status)}` : response.statusText,
    status: response.status,
    code: response.status === 401 ? 'unauthenticated' : 'internal',
  };
  const requestId = response.headers.get('x-request-id');
  try {
    const body: unknown = await response.json();
    const problem = typeof body === 'object' && body !== null ? (body as Partial<Problem>) : {};
    return { ...fallback, ...(requestId === null ? {} : { requestId }), ...problem };
  } catch {
    return requestId === null ? fallback : { ...fallback, requestId };
  }
}

/**
 * Sends a request to the origin of this page. If the session has expired, it prompts for sign-in without
 * leaving the page and retries once, so that no input is lost. Throws {@link ApiError}.
 */
export async function openResponse(method: Method, path: string, options: RequestOptions): Promise<Response> {
  // A retry stays in the project of the first attempt.
  const pinned = { project: requestProject() ?? '', ...options };
  let response = await send(method, path, pinned);
  if (response.status === 401 && signIn !== undefined && !path.startsWith('/session')) {
    await signIn();
    response = await send(method, path, pinned);
  }
  if (!response.ok) {
    throw new ApiError(await toProblem(response), options.body);
  }
  return response;
}

/** Like {@link openResponse}, but returns the parsed JSON body. */
export async function request<T>(method: Method, path: string, options: RequestOptions = {}): Promise<T> {
  const response = await openResponse(method, path, options);
  if (response.status === 204 || response.headers.get('content-length') === '0') {
    return undefined as T;
  }
  return (await response.json()) as T;
}
