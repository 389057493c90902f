/** The profile of containers for which none is named. */
export const DEFAULT_PROFILE = 'skep-default';

/**
 * The default profile for AppArmor, with the effect of Docker's `docker-default`: what namespaces, capabilities and
 * masks leave open beyond the container is closed once more. Rules of /proc and /sys match what the names lead to, so
 * that another mount of them inside does not help. `daemon` is the profile that the agent itself runs under.
 */
export function renderDefaultProfile(daemon: string): string {
  // Runtimes have profiles of their own on some hosts; and whoever sends signals has to be named.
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

/** The names in /sys/kernel/security/apparmor/profiles: `docker-default (enforce)` a line. */
export function parseProfileNames(text: string): ReadonlySet<string> {
  return new Set(text.split('\n').flatMap((line) => /^(.+) \(\w+\)$/.exec(line)?.[1] ?? []));
}
