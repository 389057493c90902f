import { until } from '@skep/kernel/testing';

import { valueAt, type VerbResponse, type VerbSession } from './session.ts';

/** Common reasons for differences. */
export const CLIENT_ERROR = 'dockerd reports this client error with status 500.';
export const WORDING = 'Only the wording of the message differs.';

export interface CreateBody {
  readonly [field: string]: unknown;
  readonly HostConfig?: object;
}

/** By default the container sleeps, has no network and stops at once. */
export function createBody({ HostConfig: host, ...config }: CreateBody = {}): CreateBody {
  return {
    Image: 'busybox',
    Cmd: ['sleep', '1000'],
    StopTimeout: 0,
    ...config,
    HostConfig: { NetworkMode: 'none', ...host },
  };
}

export function shell(script: string): { readonly Cmd: readonly string[] } {
  return { Cmd: ['sh', '-c', script] };
}

export async function create(session: VerbSession, name: string, body?: CreateBody): Promise<string> {
  return String(valueAt(await session.must(`POST /containers/create?name=${name}`, createBody(body)), 'Id'));
}

export async function start(session: VerbSession, name: string, body?: CreateBody): Promise<void> {
  await create(session, name, body);
  await session.must(`POST /containers/${name}/start`);
}

/** Runs a container until it exits, and returns its output. */
export async function run(session: VerbSession, name: string, body: CreateBody): Promise<string> {
  await start(session, name, body);
  await session.must(`POST /containers/${name}/wait`);
  return streamText(await session.send(`GET /containers/${name}/logs?stdout=1&stderr=1`));
}

export async function createExec(session: VerbSession, name: string, body: object): Promise<string> {
  const created = await session.must(`POST /containers/${name}/exec`, {
    AttachStdout: true,
    AttachStderr: true,
    ...body,
  });
  return String(valueAt(created, 'Id'));
}

/** Runs a command in a container and returns its output. */
export async function exec(session: VerbSession, name: string, body: object): Promise<string> {
  return streamText(
    await session.send(`POST /exec/${await createExec(session, name, body)}/start`, { body: {} }),
  );
}

export async function inspect(session: VerbSession, name: string, path: string): Promise<unknown> {
  return valueAt(await session.must(`GET /containers/${name}/json`), path);
}

export async function untilField(
  session: VerbSession,
  name: string,
  path: string,
  value: unknown,
): Promise<void> {
  await until(`${path} of ${name}`, async () => (await inspect(session, name, path)) === value);
}

/** The text of a raw stream, or the stdout and then the stderr of a multiplexed one. */
export function streamText({ bytes }: VerbResponse): string {
  if (bytes[1] !== 0) {
    return bytes.toString();
  }
  const streams = { stdout: '', stderr: '' };
  for (let offset = 0; offset < bytes.length;) {
    const end = offset + 8 + bytes.readUInt32BE(offset + 4);
    streams[bytes[offset] === 1 ? 'stdout' : 'stderr'] += bytes.toString('utf8', offset + 8, end);
    offset = end;
  }
  return streams.stderr === '' ? streams.stdout : `${streams.stdout}[stderr] ${streams.stderr}`;
}

/** Selects a list of strings whose order is not defined. */
export function sortedAt(path: string): (response: VerbResponse) => string[] {
  return ({ json }) => ((valueAt(json, path) ?? []) as string[]).toSorted();
}
