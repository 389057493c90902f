import { createHash } from 'node:crypto';
import { closeSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { loadSeccomp, type Libseccomp } from '@skep/io/libc/seccomp';

import type { SeccompRule, SeccompSection } from './seccomp-profile.ts';

const CACHE_MAX = 64;
/** SCMP_FLTATR_CTL_OPTIMIZE: level 2 compiles the filter as a binary tree, which speeds up every system call. */
const ATTRIBUTE_OPTIMIZE = 8;
const OPTIMIZE_TREE = 2;
const EPERM = 1;

const COMPARISONS: readonly string[] = [
  '',
  'SCMP_CMP_NE',
  'SCMP_CMP_LT',
  'SCMP_CMP_LE',
  'SCMP_CMP_EQ',
  'SCMP_CMP_GE',
  'SCMP_CMP_GT',
  'SCMP_CMP_MASKED_EQ',
];

/**
 * Compiles seccomp profiles with libseccomp and caches the result. Otherwise the runtime compiles the profile for every
 * container, which takes half of the creation time. crun accepts the compiled filter by annotation.
 */
export class SeccompCompiler {
  readonly #scratch: string;
  readonly #library: Libseccomp | undefined;
  readonly #cache = new Map<string, string>();
  #latest: { readonly profile: SeccompSection; readonly filter: string | undefined } | undefined;

  /** `scratch` is a directory for temporary files. */
  constructor(scratch: string) {
    this.#scratch = scratch;
    this.#library = loadSeccomp();
  }

  /** Returns the filter in base64, or undefined if it cannot be compiled here and the runtime must do it. */
  compile(profile: SeccompSection): string | undefined {
    if (this.#latest?.profile !== profile) {
      this.#latest = { profile, filter: this.#find(profile) };
    }
    return this.#latest.filter;
  }

  #find(profile: SeccompSection): string | undefined {
    const text = JSON.stringify(profile);
    const key = createHash('sha256').update(text).digest('hex');
    const cached = this.#cache.get(key);
    if (cached !== undefined || this.#library === undefined) {
      return cached;
    }
    const filter = this.#compileNew(this.#library, profile);
    if (filter !== undefined) {
      if (this.#cache.size >= CACHE_MAX) {
        this.#cache.clear();
      }
      this.#cache.set(key, filter);
    }
    return filter;
  }

  #compileNew(library: Libseccomp, profile: SeccompSection): string | undefined {
    const fallbackErrno = profile.defaultErrnoRet ?? EPERM;
    const defaultAction = actionCode(profile.defaultAction, fallbackErrno);
    if (defaultAction === undefined) {
      return undefined;
    }
    const context = library.init(defaultAction);
    // A C null pointer.
    if (context === null) {
      return undefined;
    }
    try {
      library.setAttribute(context, ATTRIBUTE_OPTIMIZE, OPTIMIZE_TREE);
      for (const name of profile.architectures) {
        // Adding the native architecture fails because it is already present, so the result is ignored.
        library.addArchitecture(context, library.resolveArchitecture(shortArchitecture(name)));
      }
      for (const rule of profile.syscalls) {
        const action = actionCode(rule.action, rule.errnoRet ?? fallbackErrno);
        if (action === undefined || !addRule(library, context, action, rule)) {
          return undefined;
        }
      }
      return this.#exportFilter(library, context);
    } finally {
      library.release(context);
    }
  }

  #exportFilter(library: Libseccomp, context: unknown): string | undefined {
    mkdirSync(this.#scratch, { recursive: true, mode: 0o700 });
    const path = join(this.#scratch, `seccomp-${String(process.pid)}.bpf`);
    const fd = openSync(path, 'w', 0o600);
    try {
      return library.exportFilter(context, fd) === 0 ? readFileSync(path).toString('base64') : undefined;
    } finally {
      closeSync(fd);
      rmSync(path, { force: true });
    }
  }
}

function addRule(library: Libseccomp, context: unknown, action: number, rule: SeccompRule): boolean {
  const args = (rule.args ?? []).map((arg) => ({
    arg: arg.index,
    op: COMPARISONS.indexOf(arg.op),
    datum_a: BigInt(arg.value),
    datum_b: BigInt(arg.valueTwo ?? 0),
  }));
  if (args.some((arg) => arg.op <= 0)) {
    return false;
  }
  return rule.names.every((name) => {
    const syscall = library.resolveSyscall(name);
    // Skip system calls that this libseccomp does not know. The default action applies to them.
    return syscall === -1 || library.addRule(context, action, syscall, args.length, args) === 0;
  });
}

/** `SCMP_ARCH_X86_64` -> `x86_64`. */
function shortArchitecture(name: string): string {
  return name.replace(/^SCMP_ARCH_/, '').toLowerCase();
}

function actionCode(action: string, errno: number): number | undefined {
  switch (action) {
    case 'SCMP_ACT_ALLOW':
      return 0x7fff0000;
    case 'SCMP_ACT_ERRNO':
      return 0x00050000 + errno;
    case 'SCMP_ACT_LOG':
      return 0x7ffc0000;
    case 'SCMP_ACT_TRAP':
      return 0x00030000;
    case 'SCMP_ACT_KILL':
    case 'SCMP_ACT_KILL_THREAD':
      return 0;
    case 'SCMP_ACT_KILL_PROCESS':
      return 0x80000000;
    default:
      return undefined;
  }
}
