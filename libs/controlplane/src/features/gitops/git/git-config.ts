import type { GitAddress } from '../git-address.ts';
import type { GitCredentials } from '../git-credentials.ts';

/** Returns the files of an empty bare repository with the remote `origin`. It uses no configuration of the host. */
export function repositoryFiles(
  { protocol, url, host }: GitAddress,
  objectFormat: 'sha1' | 'sha256' = 'sha1',
): Readonly<Record<string, string>> {
  return {
    HEAD: 'ref: refs/heads/none\n',
    config: `[core]
	repositoryFormatVersion = 1
	bare = true
	hooksPath = /dev/null
	attributesFile = /dev/null
[extensions]
	partialClone = origin
	objectFormat = ${objectFormat}
[remote "origin"]
	url = "${url}"
	promisor = true
	partialCloneFilter = blob:none
[fetch]
	unpackLimit = 1
	recurseSubmodules = false
[gc]
	auto = 0
[maintenance]
	auto = false
[pack]
	threads = 1
[http]
	lowSpeedLimit = 100
	lowSpeedTime = 15
${
  protocol === 'ssh'
    ? ''
    : `[credential "${protocol}://${host}"]
	helper = "!f() { test \\"$1\\" != get || test -z \\"$SKEP_GIT_USER\\" || printf 'username=%s\\\\npassword=%s\\\\n' \\"$SKEP_GIT_USER\\" \\"$SKEP_GIT_PASSWORD\\"; }; f"
`
}`,
  };
}

/** How git reaches a server whose addresses are checked. */
export interface GitRoute {
  /** For HTTP and HTTPS. */
  readonly proxy?: string;
  /** The checked IP address, and the server's name in `known_hosts`. */
  readonly ssh?: { readonly address: string; readonly keyName: string };
}

/** Returns the complete environment of git. Credentials are sent only to the host of the address. */
export function gitEnvironment(
  folder: string,
  {
    credentials,
    hasHostKeys,
    route = {},
  }: {
    readonly credentials?: GitCredentials | undefined;
    readonly hasHostKeys: boolean;
    readonly route?: GitRoute;
  },
): Record<string, string> {
  return {
    GIT_DIR: folder,
    HOME: folder,
    XDG_CONFIG_HOME: folder,
    GIT_CONFIG_NOSYSTEM: '1',
    GIT_ATTR_NOSYSTEM: '1',
    GIT_TERMINAL_PROMPT: '0',
    GIT_LITERAL_PATHSPECS: '1',
    GIT_ALLOW_PROTOCOL: 'https:http:ssh',
    GIT_SSH_VARIANT: 'ssh',
    GIT_SSH_COMMAND: sshCommand(folder, { hasKey: credentials?.type === 'key', hasHostKeys, route }),
    ...(route.proxy === undefined ? {} : { all_proxy: route.proxy }),
    LC_ALL: 'C',
    ...(credentials?.type === 'password'
      ? { SKEP_GIT_USER: credentials.user, SKEP_GIT_PASSWORD: credentials.password }
      : {}),
  };
}

export const SSH_KEY_FILE = 'ssh-key';
export const HOST_KEYS_FILE = 'host-keys';

/** Returns the SSH command, which trusts a host key on first use and requires that key afterwards. */
function sshCommand(
  folder: string,
  {
    hasKey,
    hasHostKeys,
    route: { ssh },
  }: { readonly hasKey: boolean; readonly hasHostKeys: boolean; readonly route: GitRoute },
): string {
  const options = [
    'BatchMode=yes',
    'ConnectTimeout=10',
    'IdentitiesOnly=yes',
    'IdentityAgent=none',
    `UserKnownHostsFile=${folder}/${HOST_KEYS_FILE}`,
    'GlobalKnownHostsFile=/dev/null',
    `StrictHostKeyChecking=${hasHostKeys ? 'yes' : 'accept-new'}`,
    'UpdateHostKeys=no',
    'CheckHostIP=no',
    'HashKnownHosts=no',
    'ForwardAgent=no',
    ...(ssh === undefined ? [] : [`HostName=${ssh.address}`, `'HostKeyAlias=${ssh.keyName}'`]),
  ];
  const identity = hasKey ? `${folder}/${SSH_KEY_FILE}` : 'none';
  return ['ssh', '-F', '/dev/null', '-i', identity, ...options.map((option) => `-o ${option}`)].join(' ');
}
