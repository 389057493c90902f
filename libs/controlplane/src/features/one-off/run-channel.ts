import type { SwarmError } from '@skep/kernel';
import type { OneOffClient } from '@skep/orchestrator';

import { MergedStream } from '../../cluster/broker/merged-stream.ts';
import type { StreamChannel, StreamInput, StreamItem } from '../../cluster/broker/stream-api.ts';
import type { AgentStream } from '../../cluster/dispatcher/session/session-streams.ts';

export interface RunChannelPorts {
  /** Called when {@link RunChannel.client} changes. */
  onChange(): void;
  /** Returns the reason why the leader stopped the task, if it did. It replaces the exit code. */
  interruption(): SwarmError | undefined;
}

/**
 * The leader's end of the stream between a client and its one-off task. It queues input while the task is being
 * created or is not reading, and acknowledges what it passes on. The sender limits its unacknowledged input, so its
 * connection is never paused, and its loss is noticed at once.
 */
export class RunChannel implements StreamChannel {
  client: Exclude<OneOffClient, 'unknown'> = 'attached';
  readonly #ports: RunChannelPorts;
  readonly #output = new MergedStream({ endsWithSources: true });
  readonly #input: StreamInput[] = [];
  #resize: StreamInput | undefined;
  #isConnected = false;
  #isWritable = false;
  #hasExited = false;
  #error: SwarmError | undefined;
  #onClose: ((error?: SwarmError) => void) | undefined;

  constructor(ports: RunChannelPorts) {
    this.#ports = ports;
    this.#output.onDrain(() => {
      this.#flush();
    });
    this.#output.onClose((error) => {
      if (!this.#hasExited) {
        this.#error ??= ports.interruption() ?? error;
      }
      this.client = 'gone';
      ports.onChange();
      this.#notifyClosed();
    });
  }

  /** Connects the client to the task's node, unless it has left. */
  connect(task: Omit<Extract<StreamItem, { type: 'started' }>, 'type'>, open: () => AgentStream): void {
    if (this.#output.isOpen) {
      const stream = open();
      this.#output.notice({ type: 'started', ...task });
      this.#output.add({ stream, nodeId: task.nodeId });
      this.#isConnected = true;
      if (this.#resize !== undefined) {
        this.#output.send(this.#resize);
      }
      this.#flush();
    }
  }

  fail(error: SwarmError): void {
    if (this.#output.isOpen && !this.#hasExited) {
      this.#error ??= error;
    }
    this.close();
  }

  onItem(callback: (item: StreamItem) => void): void {
    this.#output.onItem((item) => {
      if (item.type === 'exit' && this.#ports.interruption() !== undefined) {
        return;
      }
      this.#hasExited ||= item.type === 'exit';
      callback(item);
    });
  }

  onClose(callback: (error?: SwarmError) => void): void {
    this.#onClose = callback;
    this.#notifyClosed();
  }

  send(input: StreamInput): boolean {
    if (input.type === 'hangUp' && this.client === 'attached') {
      this.client = 'cancelled';
      this.#ports.onChange();
    } else if (input.type === 'resize') {
      this.#resize = input;
      this.#output.send(input);
    } else if ((input.type === 'stdin' || input.type === 'stdinEnd') && this.#output.isOpen) {
      this.#input.push(input);
      if (this.#isWritable) {
        this.#flush();
      }
    }
    return true;
  }

  /** {@link send} never returns false. */
  onDrain(): void {}

  pause(): void {
    this.#output.pause();
  }

  resume(): void {
    this.#output.resume();
  }

  close(): void {
    this.#output.close();
  }

  #flush(): void {
    this.#isWritable = this.#isConnected;
    let bytes = 0;
    while (this.#isWritable) {
      const input = this.#input.shift();
      if (input === undefined) {
        break;
      }
      bytes += input.type === 'stdin' ? input.data.byteLength : 0;
      this.#isWritable = this.#output.send(input);
    }
    if (bytes > 0) {
      this.#output.notice({ type: 'consumed', bytes });
    }
  }

  #notifyClosed(): void {
    if (this.client === 'gone') {
      const onClose = this.#onClose;
      this.#onClose = undefined;
      onClose?.(this.#error);
    }
  }
}
