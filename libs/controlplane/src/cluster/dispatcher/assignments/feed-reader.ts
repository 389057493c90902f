import type { AssignmentChange, Assignments } from '@skep/wire';

import type { AssignmentFeed } from './assignment-feed.ts';

/** The position of one session in its feed. */
export class FeedReader {
  readonly #nodeId: string;
  /** The agent's session level, which determines the form in which it holds the feed. */
  readonly #form: string;
  /** The version that the agent has from an earlier session, until the first update of this one. */
  #held: string | undefined;
  #feed: AssignmentFeed | undefined;
  #position = 0;

  constructor(nodeId: string, sessionLevel: number, held: string | undefined) {
    this.#nodeId = nodeId;
    this.#form = String(sessionLevel);
    this.#held = held?.split('.').at(-2) === this.#form ? held : undefined;
  }

  get feed(): AssignmentFeed | undefined {
    return this.#feed;
  }

  /** Returns the suffix of a version. It names the content of the feed, so that any leader can resume from it. */
  versionSuffix(): string {
    return `.${this.#form}.${this.#feed?.log.checkpoint() ?? ''}`;
  }

  /** Returns the changes since the last call, or undefined if the node needs all assignments. */
  next(feed: AssignmentFeed): AssignmentChange[] | undefined {
    const changes = feed === this.#feed ? feed.log.since(this.#position, this.#nodeId) : undefined;
    this.#position = feed.log.position;
    return changes;
  }

  /** Starts to read a feed. If the agent has a recent state of it, the update has only the changes since then. */
  restart(feed: AssignmentFeed): Omit<Assignments, 't' | 'resultsIn'> {
    const held = this.#held;
    const position = feed.log.positionOf(held?.split('.').at(-1) ?? '');
    const changes = position === undefined ? undefined : feed.log.since(position, this.#nodeId);
    this.#held = undefined;
    this.#feed = feed;
    this.#position = feed.log.position;
    return changes === undefined
      ? { mode: 'complete', changes: feed.log.all(this.#nodeId) }
      : { mode: 'incremental', appliesTo: held, retained: feed.retained, changes };
  }
}
