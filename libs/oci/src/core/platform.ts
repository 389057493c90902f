import { defined, fail, ok, type Result } from '@skep/kernel';

/** An image platform, in Go's GOOS and GOARCH names. */
export interface Platform {
  readonly os: string;
  readonly architecture: string;
  readonly variant?: string;
}

/** Maps Node.js architecture names to Go's. */
const GO_ARCHITECTURES: Readonly<Record<string, string>> = {
  x64: 'amd64',
  ia32: '386',
  arm64: 'arm64',
  arm: 'arm',
  ppc64: 'ppc64le',
  s390x: 's390x',
  riscv64: 'riscv64',
  loong64: 'loong64',
};

const ALIASES: Readonly<Record<string, string>> = {
  x86_64: 'amd64',
  'x86-64': 'amd64',
  aarch64: 'arm64',
  i386: '386',
  armhf: 'arm',
  armel: 'arm',
};

/** Returns the platform of a Linux host for a `process.arch` value. */
export function platformFromNodeArch(arch: string): Platform {
  return normalizePlatform({ os: 'linux', architecture: GO_ARCHITECTURES[arch] ?? arch });
}

/** Resolves aliases and applies the default variant: v8 for `arm64`, v7 for `arm`. */
export function normalizePlatform(platform: Platform): Platform {
  const architecture = ALIASES[platform.architecture] ?? platform.architecture;
  const implied = architecture === 'arm64' ? 'v8' : architecture === 'arm' ? 'v7' : undefined;
  const explicit = platform.variant === '' ? undefined : platform.variant;
  const variant = explicit ?? implied;
  return defined({ os: platform.os, architecture, variant });
}

/** Parses `linux/arm64/v8`, `linux/amd64` or `arm64`. */
export function parsePlatform(text: string): Result<Platform> {
  const parts = text.toLowerCase().split('/');
  if (parts.some((part) => !/^[a-z0-9_.-]+$/.test(part)) || parts.length > 3) {
    return fail(
      'invalid_argument',
      `invalid platform "${text}"; use a format such as linux/amd64 or linux/arm64/v8`,
    );
  }
  const [first = '', second, third] = parts;
  if (second === undefined) {
    return ok(normalizePlatform({ os: 'linux', architecture: first }));
  }
  return ok(
    normalizePlatform(
      defined({
        os: first,
        architecture: second,
        variant: third,
      }),
    ),
  );
}

/** Formats a platform such as `linux/arm64/v8`. */
export function formatPlatform(platform: Platform): string {
  return [platform.os, platform.architecture, platform.variant]
    .filter((part) => part !== undefined)
    .join('/');
}

/** The variants that each ARM variant can run, best first. */
const ARM_FALLBACKS: Readonly<Record<string, readonly string[]>> = {
  v8: ['v8', 'v7', 'v6', 'v5'],
  v7: ['v7', 'v6', 'v5'],
  v6: ['v6', 'v5'],
  v5: ['v5'],
};

/**
 * Ranks `candidate` for `requested`: 0 is an exact match, higher is worse, and undefined is incompatible. amd64
 * variants (v2, v3) match only on request. ARM falls back to older variants.
 */
export function platformDistance(requested: Platform, candidate: Platform): number | undefined {
  const want = normalizePlatform(requested);
  const have = normalizePlatform(candidate);
  if (want.os !== have.os || want.architecture !== have.architecture) {
    return undefined;
  }
  if (want.variant === have.variant) {
    return 0;
  }
  if (want.architecture === 'arm') {
    const rank = (ARM_FALLBACKS[want.variant ?? 'v7'] ?? []).indexOf(have.variant ?? '');
    return rank === -1 ? undefined : rank;
  }
  if (want.architecture === 'amd64' && have.variant !== undefined && have.variant !== 'v1') {
    return want.variant !== undefined && have.variant < want.variant ? 1 : undefined;
  }
  return 1;
}
