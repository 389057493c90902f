/** Finds the addresses of an SSH server that systemd starts at boot, whether or not it is running. */
import { existsSync } from 'node:fs';
import { glob, readFile, readlink } from 'node:fs/promises';
import { resolve } from 'node:path';

import { formatIp, parseHostPort, parseIp } from '@skep/kernel';

import { runChecked } from '../kernel/checked-child.ts';
import type { ListenAddress } from './host-listeners.ts';

const UNITS = ['ssh.socket', 'sshd.socket', 'ssh.service', 'sshd.service'];
const SSH_PORT = 22;
/** systemd does not respond while it reloads its units, which is slow on a busy host. */
const SYSTEMCTL_TIMEOUT_MS = 60_000;

/** Returns no address if the server is disabled, or if systemd does not manage this network namespace. */
export async function observeConfiguredSsh(): Promise<ListenAddress[]> {
  if (
    !existsSync('/run/systemd/system') ||
    (await readlink('/proc/1/ns/net')) !== (await readlink('/proc/self/ns/net'))
  ) {
    return [];
  }
  const args = ['show', '--property=Id,UnitFileState,Listen', ...UNITS];
  const stdout = await runChecked({ command: 'systemctl', args, timeoutMs: SYSTEMCTL_TIMEOUT_MS });
  return configuredSsh(stdout, '/etc/ssh');
}

/** `units` is the output of `systemctl show`. With socket activation, the addresses in `sshd_config` do not apply. */
export async function configuredSsh(units: string, directory: string): Promise<ListenAddress[]> {
  const enabled = units
    .split('\n\n')
    .filter((unit) => /^UnitFileState=enabled/m.test(unit))
    .join('\n');
  if (enabled === '' || existsSync(resolve(directory, 'sshd_not_to_be_run'))) {
    return [];
  }
  if (/^Id=.*\.socket$/m.test(enabled)) {
    return [...enabled.matchAll(/^Listen=(\S+) \(Stream\)$/gm)]
      .flatMap(([, text = '']) => addressesOf(text, []))
      .map((one) => (one.address === '::' ? { ...one, address: undefined } : one));
  }
  const lines = await readConfig('sshd_config', directory, new Set());
  const valuesOf = (name: string): string[] =>
    lines.filter(([keyword]) => keyword === name).map(([, value = '']) => value);
  const listed = valuesOf('port').map(Number).filter(Number.isInteger);
  const ports = listed.length > 0 ? listed : [SSH_PORT];
  const addresses = valuesOf('listenaddress');
  return addresses.length > 0
    ? addresses.flatMap((text) => addressesOf(text, ports))
    : ports.map((port) => ({ protocol: 'tcp', port }));
}

/** A host name is treated as all addresses. */
function addressesOf(text: string, defaultPorts: readonly number[]): ListenAddress[] {
  const parsed = parseHostPort(text);
  if (!parsed.ok) {
    return [];
  }
  const ip = parseIp(parsed.value.host);
  const ports = parsed.value.port === undefined ? defaultPorts : [parsed.value.port];
  return ports.map((port) => ({ protocol: 'tcp', port, address: ip && formatIp(ip) }));
}

/** Returns the words of each line, with `Include` expanded. `sshd -T` would fail on an invalid file, or without /run/sshd. */
async function readConfig(pattern: string, directory: string, seen: Set<string>): Promise<string[][]> {
  const lines: string[][] = [];
  for await (const path of glob(resolve(directory, pattern))) {
    const text = seen.has(path) ? '' : await readFile(path, 'utf8').catch(() => '');
    seen.add(path);
    for (const line of text.split('\n')) {
      const words = line.replace(/(^|\s)#.*/, '').match(/"[^"]*"|[^\s=]+/g) ?? [];
      const [keyword = '', ...values] = words.map((word) => word.replaceAll('"', ''));
      lines.push([keyword.toLowerCase(), ...values]);
      for (const included of keyword.toLowerCase() === 'include' ? values : []) {
        lines.push(...(await readConfig(included, directory, seen)));
      }
    }
  }
  return lines;
}
