import { PassThrough, Writable } from 'node:stream';
import { finished } from 'node:stream/promises';

import { resolvesWithin } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';

import type { AttachedStreams, AttachOptions } from '../api/container-api.ts';
import { openAttachSocket } from '../runtime/attach-socket.ts';
import { isAlive, type ContainerEntry } from '../state/container-record.ts';
import type { EnginePaths } from '../state/engine-paths.ts';
import { conflict } from './process/control.ts';

const WAITING_MAX = 64;
/** How long a slow client can delay the exit status. Docker has the same limit. */
const DRAIN_TIMEOUT_MS = 2000;

/** Attaches clients to containers. A client can attach before the start, so that it misses no output. */
export class Attachments {
  readonly #paths: EnginePaths;
  readonly #waiting = new Map<string, Set<WaitingAttachment>>();
  /** By container, one promise per connected client. It resolves when the client has read all output. */
  readonly #reading = new Map<string, Set<Promise<unknown>>>();

  constructor(paths: EnginePaths) {
    this.#paths = paths;
  }

  attach(entry: ContainerEntry, options: AttachOptions): AttachedStreams {
    const { record } = entry;
    if (record.state.status === 'paused') {
      throw conflict(`container ${record.id} is paused, unpause the container before attach`);
    }
    if (isAlive(record.state.status)) {
      const streams = this.#open(entry, options);
      this.#trackReading(record.id, streams);
      return streams;
    }
    const waiting = this.#waiting.get(record.id) ?? new Set();
    if (waiting.size >= WAITING_MAX) {
      throw new SwarmError(
        'resource_exhausted',
        `too many clients are waiting for container ${record.name} to start`,
      );
    }
    const attachment = new WaitingAttachment(entry, options, () => {
      waiting.delete(attachment);
    });
    this.#waiting.set(record.id, waiting.add(attachment));
    return attachment.streams;
  }

  /** Connects the waiting clients to a created process. The process may start once this resolves. */
  async created(entry: ContainerEntry): Promise<void> {
    const waiting = this.#waiting.get(entry.record.id);
    this.#waiting.delete(entry.record.id);
    const accepted: Promise<void>[] = [];
    for (const attachment of waiting ?? []) {
      const streams = this.#open(entry, attachment.options);
      attachment.connect(streams);
      this.#trackReading(entry.record.id, attachment.streams);
      accepted.push(streams.accepted);
    }
    await Promise.all(accepted);
  }

  /** Closes the streams of waiting clients after a failed start or a removal. */
  ended(entry: ContainerEntry): void {
    const waiting = this.#waiting.get(entry.record.id);
    this.#waiting.delete(entry.record.id);
    for (const attachment of waiting ?? []) {
      attachment.streams.detach();
    }
  }

  /** Waits until the attached clients have read the output of a container that has exited. */
  async drained(containerId: string): Promise<void> {
    const reading = this.#reading.get(containerId);
    if (reading !== undefined) {
      await resolvesWithin(Promise.all(reading), DRAIN_TIMEOUT_MS);
    }
  }

  #trackReading(containerId: string, { stdout, stderr }: AttachedStreams): void {
    const reading = this.#reading.get(containerId) ?? new Set();
    const outputs = [stdout, stderr].filter((output) => output !== undefined);
    const done = Promise.allSettled(outputs.map((output) => finished(output))).then(() => {
      reading.delete(done);
      if (reading.size === 0) {
        this.#reading.delete(containerId);
      }
    });
    this.#reading.set(containerId, reading.add(done));
  }

  #open(entry: ContainerEntry, options: AttachOptions): ReturnType<typeof openAttachSocket> {
    const { config, id } = entry.record;
    return openAttachSocket(this.#paths.container(id).bundle, {
      stdin: (options.stdin ?? false) && (config.openStdin ?? false),
      stdout: options.stdout ?? false,
      stderr: options.stderr ?? false,
      tty: config.tty ?? false,
    });
  }
}

/** Streams that are connected when the container starts. Writes to stdin block until then. */
class WaitingAttachment {
  readonly options: AttachOptions;
  readonly streams: AttachedStreams;
  readonly #stdout = new PassThrough();
  readonly #stderr: PassThrough | undefined;
  readonly #unregister: () => void;
  #connected: AttachedStreams | undefined;
  /** Resolves with the container's stdin on connect, or with undefined on an earlier detach. */
  readonly #stdin = Promise.withResolvers<AttachedStreams['stdin']>();
  #isDetached = false;

  constructor(entry: ContainerEntry, options: AttachOptions, unregister: () => void) {
    this.options = options;
    this.#unregister = unregister;
    this.#stderr = entry.record.config.tty === true ? undefined : new PassThrough();
    const wantsStdin = (options.stdin ?? false) && (entry.record.config.openStdin ?? false);
    this.streams = {
      stdout: this.#stdout,
      stderr: this.#stderr,
      stdin: wantsStdin ? this.#deferredStdin() : undefined,
      detach: () => {
        this.#detach();
      },
    };
  }

  connect(streams: AttachedStreams): void {
    this.#connected = streams;
    if (this.#isDetached) {
      streams.detach();
      return;
    }
    streams.stdout.pipe(this.#stdout);
    if (this.#stderr !== undefined) {
      streams.stderr?.pipe(this.#stderr);
    }
    this.#stdin.resolve(streams.stdin);
  }

  #deferredStdin(): Writable {
    const target = this.#stdin.promise;
    const writer = new Writable({
      write(chunk: Buffer, _encoding, callback) {
        void target.then((stdin) => {
          if (stdin === undefined) {
            callback();
          } else {
            stdin.write(chunk, callback);
          }
        });
      },
      final(callback) {
        void target.then((stdin) => {
          stdin?.end();
          callback();
        });
      },
    });
    // The process may close its input early. Writers get the error through their callbacks.
    return writer.on('error', () => undefined);
  }

  #detach(): void {
    this.#isDetached = true;
    this.#unregister();
    this.#stdin.resolve(undefined);
    this.#connected?.detach();
    this.#stdout.end();
    this.#stderr?.end();
  }
}
