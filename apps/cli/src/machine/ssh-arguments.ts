import { shellQuote } from '@skep/kernel';

import type { SharedFolder } from './record.ts';

/** The folder, if the machine has it too. */
export function folderInMachine(folder: string, shared: readonly SharedFolder[]): string | undefined {
  return shared.some(({ path }) => folder === path || folder.startsWith(`${path}/`)) ? folder : undefined;
}

/** Arguments of ssh that lead into a machine. Nothing of the person's own configuration has a say in it. */
export function sshArguments(way: {
  readonly name: string;
  readonly port: number;
  readonly files: { readonly identity: string; readonly knownHosts: string };
  /** A command, or nothing for a shell. */
  readonly words: readonly string[];
  /** Where a shell begins. */
  readonly folder: string | undefined;
}): readonly string[] {
  const { name, port, files, words, folder } = way;
  const place = folder === undefined ? '' : `cd ${shellQuote(folder)}; `;
  return [
    ...['-F', 'none', '-p', String(port), '-i', files.identity, '-o', 'IdentitiesOnly=yes'],
    ...['-o', `UserKnownHostsFile="${files.knownHosts}"`, '-o', `HostKeyAlias=${name}`],
    ...['-o', 'StrictHostKeyChecking=yes', '-o', 'LogLevel=ERROR'],
    ...(words.length === 0 ? ['-t'] : []),
    ...['root@127.0.0.1', '--', ...(words.length === 0 ? [`${place}exec bash --login`] : words)],
  ];
}
