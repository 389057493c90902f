/**
 * Whether a host name or address means the local host, in any spelling that a URL parser or resolver accepts
 * (`127.1`, `0x7f000001`, `0.0.0.0`, `[::ffff:127.0.0.1]`, `app.localhost.`). It does not resolve other names.
 */
export function isLoopbackHost(host: string): boolean {
  const url = `http://${host.includes(':') && !host.startsWith('[') ? `[${host}]` : host}/`;
  const name = URL.canParse(url) ? new URL(url).hostname : host;
  return /(?:^|\.)localhost\.?$|^(?:127|0)(?:\.\d+){3}$|^\[::1?\]$|^\[::ffff:(?:7f\w\w|0):\w+\]$/.test(name);
}
