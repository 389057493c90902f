import { shellQuote } from '@skep/kernel';

import type { SharedDirectory } from './record.ts';

/** Returns the directory if it is shared with the machine. */
export function directoryInMachine(
  directory: string,
  shared: readonly SharedDirectory[],
): string | undefined {
  return shared.some(({ path }) => directory === path || directory.startsWith(`${path}/`))
    ? directory
    : undefined;
}

/** Returns the ssh arguments for a machine. The user's SSH configuration is ignored. */
export function sshArguments(target: {
  readonly name: string;
  readonly port: number;
  readonly files: { readonly identity: string; readonly knownHosts: string };
  /** The command to run, or empty for a shell. */
  readonly command: readonly string[];
  /** The working directory of a shell. */
  readonly directory: string | undefined;
}): readonly string[] {
  const { name, port, files, command, directory } = target;
  const changeDirectory = directory === undefined ? '' : `cd ${shellQuote(directory)}; `;
  return [
    ...['-F', 'none', '-p', String(port), '-i', files.identity, '-o', 'IdentitiesOnly=yes'],
    ...['-o', `UserKnownHostsFile="${files.knownHosts}"`, '-o', `HostKeyAlias=${name}`],
    ...['-o', 'StrictHostKeyChecking=yes', '-o', 'LogLevel=ERROR'],
    ...(command.length === 0 ? ['-t'] : []),
    ...[
      'root@127.0.0.1',
      '--',
      ...(command.length === 0 ? [`${changeDirectory}exec bash --login`] : command),
    ],
  ];
}
