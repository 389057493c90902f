import type { Message } from '@skep/controlplane/notifications';
import { Violation } from '@skep/orchestrator/checkers';

/** A webhook receiver that checks the delivery guarantee. It deduplicates retries by message ID, as the manual recommends. */
export class AlertReceiver {
  /** By title: messages that are committed and have not arrived. */
  readonly #recorded = new Map<string, number>();
  readonly #ids = new Set<string>();
  /** Message IDs with the term of their sender. */
  readonly #acknowledged = new Set<string>();
  /** State and subject of the messages about injected incidents. Each subject has one incident per run. */
  readonly #transitions = new Set<string>();
  retryCount = 0;

  get messageCount(): number {
    return this.#ids.size;
  }

  /** The title of a message that is committed and has not arrived. */
  get missingTitle(): string | undefined {
    return [...this.#recorded].find(([, count]) => count > 0)?.[0];
  }

  countOf(state: Message['state']): number {
    return [...this.#transitions].filter((each) => each.startsWith(`${state} `)).length;
  }

  onRecorded(title: string): void {
    this.#recorded.set(title, (this.#recorded.get(title) ?? 0) + 1);
  }

  /** The sender has seen the response, so it must not retry in the same term. */
  onAcknowledged({ id }: Message, term: number): void {
    this.#acknowledged.add(`${id} ${String(term)}`);
  }

  /** @throws Violation for a duplicate, or for a message that is not committed. */
  receive(message: Message, term: number): void {
    const { id, title } = message;
    if (this.#acknowledged.has(`${id} ${String(term)}`)) {
      throw new Violation('anytime_oneAlertPerIncident', `"${title}" was retried after its delivery`);
    }
    if (this.#ids.has(id)) {
      this.retryCount += 1;
      return;
    }
    this.#ids.add(id);
    const recorded = this.#recorded.get(title) ?? 0;
    if (recorded === 0) {
      throw new Violation('anytime_alertIsRecordedFirst', `"${title}" arrived without a committed record`);
    }
    this.#recorded.set(title, recorded - 1);
    this.#checkTransitions(message);
  }

  #checkTransitions({ state, kind, title, objects }: Message): void {
    // A resolved message has no code, so only its title distinguishes high usage from a node that was down.
    const isThreshold = kind === 'disk' || (kind === 'node' && title.includes(' usage'));
    for (const { name } of objects.filter(({ code }) => isThreshold || code === 'volume.removed')) {
      const transition = `${state} ${name}`;
      if (this.#transitions.has(transition)) {
        throw new Violation('anytime_oneAlertPerIncident', `a second "${state}" message about ${name}`);
      }
      this.#transitions.add(transition);
    }
  }
}
