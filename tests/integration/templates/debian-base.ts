import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';

import { must } from '@skep/lab';
import { CACHE } from '@skep/lab/clients';

const RELEASES: Readonly<Record<string, string>> = { 13: 'trixie' };
const BOOTSTRAP_TIMEOUT_MS = 900_000;

/**
 * Returns a root filesystem that replaces the base image of a Dockerfile with `FROM debian:VERSION` and one `RUN`.
 * A lab reaches no mirror, so that `RUN` is executed here first, on a minimal Debian. In the lab, it then finds its
 * packages installed. The result is cached until the Dockerfile changes.
 */
export async function debianBaseOf(dockerfile: string): Promise<{ image: string; archive: string }> {
  const [, image = '', major = ''] = /^FROM (debian:(\d+)\S*)$/m.exec(dockerfile) ?? [];
  const [, script = ''] = /^RUN (.*)$/m.exec(dockerfile.replaceAll('\\\n', '')) ?? [];
  const archive = join(
    CACHE,
    `base-${createHash('sha256').update(dockerfile).digest('hex').slice(0, 16)}.tar`,
  );
  if (!existsSync(archive)) {
    mkdirSync(CACHE, { recursive: true });
    const partial = `${archive}.${String(process.pid)}.tar`;
    await must(
      [
        // mmdebstrap mounts /proc and /sys. A private mount namespace prevents these mounts from leaking.
        ...['unshare', '--mount', '--propagation', 'private', 'mmdebstrap', '--quiet', '--variant=minbase'],
        ...['doc', 'man', 'locale'].map((name) => `--dpkgopt=path-exclude=/usr/share/${name}/*`),
        '--customize-hook=chroot "$1" sh -c "$SCRIPT"',
        '--customize-hook=rm -f "$1"/etc/apt/sources.list',
        ...[RELEASES[major] ?? '', partial],
      ],
      { timeoutMs: BOOTSTRAP_TIMEOUT_MS, env: { ...process.env, SCRIPT: script } },
    );
    renameSync(partial, archive);
  }
  return { image, archive };
}
