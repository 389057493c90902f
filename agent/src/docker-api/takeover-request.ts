import { IncomingMessage } from 'node:http';

/** Returns whether a request hijacks its connection. */
export type TakeoverRule = (method: string, url: string) => boolean;

/**
 * The upgrade flag from Node's parser. It cannot be a field: the base constructor sets it before subclass fields exist.
 */
const found = new WeakMap<IncomingMessage, boolean>();

/**
 * Returns an `IncomingMessage` class that reports every hijacking request as an upgrade. Docker hijacks some
 * connections without an Upgrade header, but Node stops parsing after the headers and releases the socket only for
 * upgrades. {@link requestsUpgrade} identifies real upgrade requests.
 */
export function takeoverRequests(isTakenOver: TakeoverRule): typeof IncomingMessage {
  return class extends IncomingMessage {
    get upgrade(): boolean {
      return found.get(this) === true || isTakenOver(this.method ?? '', this.url ?? '');
    }

    set upgrade(isUpgrade: boolean | null) {
      found.set(this, isUpgrade === true);
    }
  };
}

/** Returns whether the client sent the upgrade headers. */
export function asksForUpgrade({ headers }: IncomingMessage): boolean {
  return headers.upgrade !== undefined && /\bupgrade\b/i.test(headers.connection ?? '');
}
