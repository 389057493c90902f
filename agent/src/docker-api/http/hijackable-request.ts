import { IncomingMessage } from 'node:http';

export type HijackPredicate = (method: string, url: string) => boolean;

/** The upgrade flag from Node's parser. The base constructor sets it before a subclass field would exist. */
const parsedUpgrade = new WeakMap<IncomingMessage, boolean>();

/**
 * Returns an `IncomingMessage` class that reports every hijacking request as an upgrade. Docker hijacks some
 * connections without an Upgrade header, but Node stops parsing after the headers and releases the socket only for
 * upgrades. {@link requestsUpgrade} identifies real upgrade requests.
 */
export function hijackableRequestClass(shouldHijack: HijackPredicate): typeof IncomingMessage {
  return class extends IncomingMessage {
    get upgrade(): boolean {
      return parsedUpgrade.get(this) === true || shouldHijack(this.method ?? '', this.url ?? '');
    }

    set upgrade(isUpgrade: boolean | null) {
      parsedUpgrade.set(this, isUpgrade === true);
    }
  };
}

export function requestsUpgrade({ headers }: IncomingMessage): boolean {
  return headers.upgrade !== undefined && /\bupgrade\b/i.test(headers.connection ?? '');
}
