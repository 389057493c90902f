import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { run, waitUntil } from '@skep/lab';

const HERE = fileURLToPath(new URL('.', import.meta.url));
const ROOT = resolve(HERE, '../..');

/** Catches only a hang. A scenario takes under a minute on an idle machine, and many times that on a busy one. */
export const SCENARIO_TIMEOUT_MS = 900_000;

/**
 * Command prefix for a host that uses or uninstalls the default cgroup `/skep`. The test hosts share the machine's cgroups,
 * and removing the package on one of them would remove the empty cgroups of another.
 */
export const LOCK_DEFAULT_CGROUP = ['flock', '--no-fork', '/run/lock/skep-test-default-cgroup'];

/** Returns a command that runs `script` on a throwaway host that has `folder`; see new-host.sh. The caller adds a network namespace. */
export function onNewHost(script: string, folder: string): string[] {
  const namespaces = ['--mount', '--uts', '--pid', '--fork', '--kill-child=SIGKILL', '--mount-proc'];
  return ['unshare', ...namespaces, 'sh', join(HERE, 'new-host.sh'), ROOT, folder, join(HERE, script)];
}

/** Removes the cgroups that a throwaway host left on the machine, as soon as its processes have exited. */
export async function removeCgroups(...names: readonly string[]): Promise<void> {
  const groups = names
    .flatMap((name) => [name, `${name}-system`])
    .map((name) => `/sys/fs/cgroup/${name} /sys/fs/cgroup/*/${name}`)
    .join(' ');
  const script = `find ${groups} -depth -type d -exec rmdir {} +; ls -d ${groups}`;
  const isGone = async (): Promise<boolean> => (await run(['sh', '-c', script])).stdout === '';
  await waitUntil('the cgroups are removed', isGone, { timeoutMs: 60_000 });
}
