import assert from 'node:assert';

import { decodeCbor } from '@skep/kernel';
import { SESSION_LEVEL } from '@skep/model';
import { AssignmentsAssembler, type Assignments, type ManagerMessage, type WireEndpoint } from '@skep/wire';

import type { Channel } from '../../../transport/channel.ts';
import { AssignmentPublisher } from '../assignment-publisher.ts';
import { AgentSession } from '../session/agent-session.ts';
import { SampleState } from './sample-state.ts';

/** The agent's end of a session. */
export class Receiver {
  readonly session: AgentSession;
  readonly level: number;
  /** The assignments, by `kind:id`. */
  readonly held: Map<string, unknown>;
  updates: Assignments[] = [];
  bytes = 0;
  #version: string | undefined;
  readonly #assembler = new AssignmentsAssembler();

  /** With `former`, it is the next session of the same agent. */
  constructor(nodeId: string, level: number, former?: Receiver) {
    this.level = level;
    this.held = new Map(former?.held);
    this.#version = former && former.#version;
    const channel = { isOpen: true, send: (frame) => this.#receive(frame) } as Channel;
    this.session = new AgentSession({
      channel,
      nodeId,
      sessionId: 's',
      epoch: 1,
      certificateRole: 'worker',
      level,
      holds: this.#version,
    });
  }

  #receive(frame: Uint8Array): boolean {
    const message = decodeCbor(frame) as ManagerMessage;
    const update = message.t === 'assignmentsPart' ? this.#assembler.add(message) : message;
    this.bytes += frame.length;
    if (update?.t === 'assignments') {
      this.#apply(update);
    }
    return true;
  }

  #retainOnly({ kinds, networkIds }: NonNullable<Assignments['retained']>): void {
    for (const [key, value] of this.held) {
      const { nodeId, networkId = '' } = value as Partial<WireEndpoint>;
      const isRemote = key.startsWith('endpoint:') && nodeId !== this.session.nodeId;
      if (
        !kinds.some((kind) => key.startsWith(`${kind}:`)) &&
        !(isRemote && networkIds.includes(networkId))
      ) {
        this.held.delete(key);
      }
    }
  }

  #apply(update: Assignments): void {
    this.updates.push(update);
    if (update.mode === 'complete') {
      this.held.clear();
    } else {
      assert.strictEqual(update.appliesTo, this.#version);
    }
    this.#version = update.resultsIn;
    if (update.retained !== undefined) {
      this.#retainOnly(update.retained);
    }
    for (const change of update.changes) {
      const key = `${change.kind}:${change.id}`;
      if (change.op === 'put') {
        this.held.set(key, change.value);
      } else {
        assert.ok(this.held.delete(key), `${key} was never sent`);
      }
    }
  }
}

/** A sample state with the publisher of a leader. */
export class PublishedState extends SampleState {
  readonly publisher = new AssignmentPublisher(this.ports);

  constructor() {
    super();
    this.store.onApplied(({ events }) => this.publisher.applied(this.view, events));
  }

  /** Opens a session. Its assignments arrive when time passes. */
  connect(nodeId: string, level: number = SESSION_LEVEL): Receiver {
    return this.#open(new Receiver(nodeId, level));
  }

  /** Replaces a session with the next one of the same agent. */
  reconnect(former: Receiver, level: number = former.level): Receiver {
    this.publisher.remove(former.session);
    return this.#open(new Receiver(former.session.nodeId, level, former));
  }

  #open(receiver: Receiver): Receiver {
    this.publisher.sendComplete(receiver.session);
    return receiver;
  }
}
