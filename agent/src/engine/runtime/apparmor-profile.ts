/** The profile of containers that do not name one. */
export const DEFAULT_PROFILE = 'skep-default';

/**
 * Renders the default AppArmor profile, which has the effect of Docker's `docker-default`. It is a second line of
 * defense behind namespaces, capabilities and masked paths. The rules for /proc and /sys match resolved paths, so
 * remounting them does not bypass the rules. `daemon` is the agent's own profile.
 */
export function renderDefaultProfile(daemon: string): string {
  // Every sender of signals must be listed, and on some hosts the runtimes have their own profiles.
  const senders = ['unconfined', 'crun', 'runc', ...(/^[\w./-]+$/.test(daemon) ? [daemon] : [])];
  return `profile ${DEFAULT_PROFILE} flags=(attach_disconnected,mediate_deleted) {
  capability,
  file,
  network,
  unix,
  umount,
  deny mount,
  # Seccomp cannot see the family of a socket that a 32-bit program opens with socketcall.
  deny network alg,

${[...new Set(senders)].map((sender) => `  signal (receive) peer=${sender},`).join('\n')}
  signal (receive) set=(exists),
  signal (send, receive) peer=${DEFAULT_PROFILE},
  ptrace (readby, tracedby),
  ptrace (read, trace) peer=${DEFAULT_PROFILE},

  # Of /proc only the processes may be written, and the limits of shared memory.
  deny /proc/* w,
  deny /proc/{[^0-9s],s[^y],sy[^s],sys[^/]}*/** w,
  deny /proc/sys/[^k]** w,
  deny /proc/sys/kernel/{[^s],s[^h],sh[^m]}** w,
  deny /proc/{kcore,sysrq-trigger} rwklx,

  # Of /sys only the cgroups may be written.
  deny /sys/{[^f],f[^s],fs/[^c],fs/c[^g]}** wklx,
  deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rwklx,
}
`;
}

/** Parses /sys/kernel/security/apparmor/profiles, which has lines such as `docker-default (enforce)`. */
export function parseProfileNames(text: string): ReadonlySet<string> {
  return new Set(text.split('\n').flatMap((line) => /^(.+) \(\w+\)$/.exec(line)?.[1] ?? []));
}
