import type { Http2Session } from 'node:http2';
import type { Duplex } from 'node:stream';

/**
 * Destroys an HTTP/2 session when the peer closes its sending side. Hijacked sockets allow half-open connections, so a
 * proxy such as `docker system dial-stdio` would otherwise wait forever.
 */
export function destroyOnHalfClose(session: Http2Session, connection: Duplex): void {
  const destroy = (): void => {
    session.destroy();
    connection.destroy();
  };
  if (connection.readableEnded) {
    setImmediate(destroy);
  } else {
    // Deferred, so that calls can read the frames that arrived just before the EOF.
    connection.once('end', () => setImmediate(destroy));
  }
}
