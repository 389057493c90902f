import { readFileSync } from 'node:fs';

/** Returns a file of /proc/net, or an empty string if it does not exist. */
export function readProcNet(name: string): string {
  try {
    return readFileSync(`/proc/net/${name}`, 'utf8');
  } catch {
    return '';
  }
}

/** Reads the socket tables, because a test bind could take the port from a program that is starting. */
export function isUdpPortBound(port: number, read = readProcNet): boolean {
  const local = new RegExp(`^ *\\d+: [0-9A-F]+:${port.toString(16).toUpperCase().padStart(4, '0')} `, 'm');
  return local.test(read('udp')) || local.test(read('udp6'));
}
