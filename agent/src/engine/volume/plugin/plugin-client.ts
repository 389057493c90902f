import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';

import { readBody, sendRequest } from '@skep/io/http';
import {
  SwarmError,
  errorMessage,
  formatDurationMs,
  isSwarmError,
  tryParseJson,
  type ErrorCode,
} from '@skep/kernel';
import { z } from 'zod';

import type { PluginAddress } from './plugin-discovery.ts';

const MEDIA_TYPE = 'application/vnd.docker.plugins.v1.2+json';
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024;
const MESSAGE_CHARS_MAX = 500;

/** For requests that a plugin serves from memory. */
export const QUICK_MS = 5_000;
const READ_MS = 60_000;
/** For requests that may attach or format a disk. Docker has the same limits. */
const CHANGE_MS = 120_000;

const Failure = z.object({ Err: z.string().min(1) });
const Named = z.object({ Name: z.string() });
const Mountpoint = z.object({ Mountpoint: z.string().max(4096).nullish() });
const Anything = z.unknown();

/** `global`: the plugin lists the same volumes on every host. */
export type PluginScope = 'local' | 'global';

export const REMEDY = 'check its storage, or restart the plugin';

/** An error about a plugin. A task that fails with it gets the reason `start.plugin`. */
export function pluginError(code: ErrorCode, message: string, details: object = {}): SwarmError {
  // Reasons are short, so `why` omits the remedy.
  return new SwarmError(code, message, {
    details: { reason: 'start.plugin', params: { why: message.split('; ')[0] }, ...details },
  });
}

/** Whether the plugin responded with an error. After any other failure, the outcome of the request is unknown. */
export const isRejection = (error: unknown): boolean =>
  isSwarmError(error) && error.details['isRejection'] === true;

/** Client for Docker's volume plugin protocol. Methods throw SwarmError. */
export class PluginClient {
  readonly name: string;
  readonly #address: PluginAddress;

  constructor(name: string, address: PluginAddress) {
    this.name = name;
    this.#address = address;
  }

  /** Returns whether the plugin is a volume driver. */
  async activate(): Promise<boolean> {
    const schema = z.object({ Implements: z.array(z.string()).nullish() });
    const { Implements } = await this.#call('Plugin.Activate', {}, schema, QUICK_MS);
    return Implements?.includes('VolumeDriver') === true;
  }

  /** A plugin need not implement this request. */
  async scope(): Promise<PluginScope> {
    const schema = z.object({ Capabilities: z.object({ Scope: z.string().nullish() }).nullish() });
    const response = await unlessRejected(this.#call('VolumeDriver.Capabilities', {}, schema, QUICK_MS));
    return response?.Capabilities?.Scope?.toLowerCase() === 'global' ? 'global' : 'local';
  }

  /** The protocol has no error code for a missing volume, so every error response counts as one. */
  async has(Name: string, timeoutMs = READ_MS): Promise<boolean> {
    const schema = z.object({ Volume: z.object({}).nullish() });
    const response = await unlessRejected(this.#call('VolumeDriver.Get', { Name }, schema, timeoutMs));
    return Boolean(response?.Volume);
  }

  async list(): Promise<string[]> {
    const schema = z.object({ Volumes: z.array(Named).nullish() });
    const { Volumes } = await this.#call('VolumeDriver.List', {}, schema, READ_MS);
    return (Volumes ?? []).map(({ Name }) => Name);
  }

  async create(Name: string, Opts: Readonly<Record<string, string>>): Promise<void> {
    await this.#call('VolumeDriver.Create', { Name, Opts }, Anything, CHANGE_MS);
  }

  async remove(Name: string): Promise<void> {
    await this.#call('VolumeDriver.Remove', { Name }, Anything, CHANGE_MS);
  }

  /** Returns the host path of the volume, or an empty string if the plugin reports it only through {@link path}. */
  async mount(Name: string, ID: string): Promise<string> {
    return (await this.#call('VolumeDriver.Mount', { Name, ID }, Mountpoint, CHANGE_MS)).Mountpoint ?? '';
  }

  async path(Name: string): Promise<string> {
    return (await this.#call('VolumeDriver.Path', { Name }, Mountpoint, READ_MS)).Mountpoint ?? '';
  }

  async unmount(Name: string, ID: string): Promise<void> {
    await this.#call('VolumeDriver.Unmount', { Name, ID }, Anything, CHANGE_MS);
  }

  async #call<T>(method: string, body: object, schema: z.ZodType<T>, timeoutMs: number): Promise<T> {
    const subject = `volume plugin ${this.name}`;
    const signal = AbortSignal.timeout(timeoutMs);
    const { status, text } = await exchange(this.#address, method, body, signal).catch((error: unknown) => {
      const cause = signal.aborted
        ? `${method} timed out after ${formatDurationMs(timeoutMs)}`
        : errorMessage(error);
      const remedy = signal.aborted ? REMEDY : 'restart the plugin';
      throw pluginError('unavailable', `${subject} is unavailable: ${cause}; ${remedy}`);
    });
    const json = tryParseJson(text);
    const failure = Failure.safeParse(json).data?.Err;
    if (failure !== undefined || status !== 200) {
      const message = (failure ?? `HTTP ${String(status)} ${text}`).trim().slice(0, MESSAGE_CHARS_MAX);
      // The manager masks the text after "returned:", which may quote driver options.
      throw pluginError('internal', `${method} of ${subject} returned: ${message}`, { isRejection: true });
    }
    const parsed = schema.safeParse(json);
    if (!parsed.success) {
      throw pluginError('internal', `${subject} sent an invalid response to ${method}`);
    }
    return parsed.data;
  }
}

function unlessRejected<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch((error: unknown) => {
    if (!isRejection(error)) {
      throw error;
    }
    return undefined;
  });
}

async function exchange(
  address: PluginAddress,
  method: string,
  request: object,
  signal: AbortSignal,
): Promise<{ readonly status: number; readonly text: string }> {
  const socket = await open(address);
  try {
    const body = JSON.stringify(request);
    const headers = { accept: MEDIA_TYPE, 'content-type': MEDIA_TYPE };
    const response = await sendRequest(
      { socket, path: `/${method}` },
      { method: 'POST', headers, body, signal },
    );
    const text = await readBody(response, RESPONSE_BYTES_MAX);
    if (text === undefined) {
      throw new SwarmError('resource_exhausted', `its response to ${method} is larger than 4 MiB`);
    }
    return { status: response.statusCode ?? 0, text };
  } finally {
    socket.destroy();
  }
}

/** The request reports a failed connection. The listener only covers the time before the request has the socket. */
async function open(address: PluginAddress): Promise<Duplex> {
  if ('socketPath' in address) {
    return connect(address.socketPath).on('error', () => undefined);
  }
  const { host, port, tls } = address;
  if (tls === undefined) {
    return connect({ host, port }).on('error', () => undefined);
  }
  const [ca, cert, key] = await Promise.all(
    [tls.CAFile, tls.CertFile, tls.KeyFile].map(async (path) => (path ? readFile(path) : undefined)),
  );
  const rejectUnauthorized = tls.InsecureSkipVerify !== true;
  return connectTls({ host, port, ca, cert, key, rejectUnauthorized }).on('error', () => undefined);
}
