import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { runSync } from '@skep/io/process';
import { SwarmError } from '@skep/kernel';

import { directoryLines } from './qemu-arguments.ts';
import type { MachineRecord } from './record.ts';
import { machineDirectory } from './store.ts';

/** The files that QEMU passes to the guest through fw_cfg at each boot. The guest's setup reads them by these names. */
const CONFIG_FILES = ['name', 'secret', 'authorized_keys', 'host_key', 'folders'] as const;

const SECRET_BYTES = 32;

/** Returns the path of each fw_cfg file, by name. */
export function guestConfigFiles(name: string): Readonly<Record<(typeof CONFIG_FILES)[number], string>> {
  const directory = join(machineDirectory(name), 'given');
  return Object.fromEntries(CONFIG_FILES.map((file) => [file, join(directory, file)])) as Record<
    (typeof CONFIG_FILES)[number],
    string
  >;
}

/** Returns the paths of the SSH client key and the known_hosts file. */
export function sshFiles(name: string): { readonly identity: string; readonly knownHosts: string } {
  // ssh treats backslashes as escapes, even on Windows.
  const directory =
    process.platform === 'win32' ? machineDirectory(name).replaceAll('\\', '/') : machineDirectory(name);
  return { identity: join(directory, 'ssh_key'), knownHosts: join(directory, 'known_hosts') };
}

/** Reads the pre-shared key of the tunnel. */
export function readSecret(name: string): Buffer {
  return readFileSync(guestConfigFiles(name).secret);
}

/** Writes the guest's configuration. Generates the keys of both sides, which avoids trust on first use. */
export function writeGuestConfig({ name, folders }: MachineRecord): void {
  const files = guestConfigFiles(name);
  mkdirSync(join(files.name, '..'), { recursive: true, mode: 0o700 });
  const write = (path: string, content: string | Buffer): void => {
    writeFileSync(path, content, { mode: 0o600 });
  };
  write(files.name, name);
  write(files.secret, randomBytes(SECRET_BYTES));
  write(files.folders, directoryLines(folders));
  const { identity, knownHosts } = sshFiles(name);
  write(files.authorized_keys, generateKey(identity));
  write(knownHosts, `${name} ${generateKey(files.host_key)}`);
}

/** Generates an SSH key pair and returns the public key. */
function generateKey(path: string): string {
  const { stderr, error } = runSync('ssh-keygen', [
    '-q',
    '-t',
    'ed25519',
    '-N',
    '',
    '-C',
    'skep',
    '-f',
    path,
  ]);
  if (error !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `ssh-keygen failed: ${stderr.trim() || error.message}; install the OpenSSH client`,
    );
  }
  return readFileSync(`${path}.pub`, 'utf8');
}
