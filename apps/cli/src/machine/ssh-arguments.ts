import { shellQuote } from '@skep/kernel';

import type { SharedFolder } from './record.ts';

/** Returns the directory if it is shared with the machine. */
export function folderInMachine(folder: string, shared: readonly SharedFolder[]): string | undefined {
  return shared.some(({ path }) => folder === path || folder.startsWith(`${path}/`)) ? folder : undefined;
}

/** Returns the ssh arguments for a machine. The user's SSH configuration is ignored. */
export function sshArguments(target: {
  readonly name: string;
  readonly port: number;
  readonly files: { readonly identity: string; readonly knownHosts: string };
  /** The command to run, or empty for a shell. */
  readonly words: readonly string[];
  /** The working directory of a shell. */
  readonly folder: string | undefined;
}): readonly string[] {
  const { name, port, files, words, folder } = target;
  const changeDirectory = folder === undefined ? '' : `cd ${shellQuote(folder)}; `;
  return [
    ...['-F', 'none', '-p', String(port), '-i', files.identity, '-o', 'IdentitiesOnly=yes'],
    ...['-o', `UserKnownHostsFile="${files.knownHosts}"`, '-o', `HostKeyAlias=${name}`],
    ...['-o', 'StrictHostKeyChecking=yes', '-o', 'LogLevel=ERROR'],
    ...(words.length === 0 ? ['-t'] : []),
    ...['root@127.0.0.1', '--', ...(words.length === 0 ? [`${changeDirectory}exec bash --login`] : words)],
  ];
}
