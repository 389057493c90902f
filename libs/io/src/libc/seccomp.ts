import koffi from 'koffi';

export interface Libseccomp {
  readonly init: (action: number) => unknown;
  readonly release: (context: unknown) => void;
  readonly setAttribute: (context: unknown, attribute: number, value: number) => number;
  readonly resolveArchitecture: (name: string) => number;
  readonly addArchitecture: (context: unknown, architecture: number) => number;
  readonly resolveSyscall: (name: string) => number;
  readonly addRule: (
    ...args: readonly [
      context: unknown,
      action: number,
      syscall: number,
      count: number,
      args: readonly object[],
    ]
  ) => number;
  readonly exportFilter: (context: unknown, fd: number) => number;
}

let loaded: { readonly library: Libseccomp | undefined } | undefined;

/** Returns undefined if the host has no libseccomp. It is loaded once, because koffi cannot define a structure twice. */
export function loadSeccomp(): Libseccomp | undefined {
  loaded ??= { library: openLibrary() };
  return loaded.library;
}

function openLibrary(): Libseccomp | undefined {
  try {
    const library = koffi.load('libseccomp.so.2');
    koffi.struct('scmp_arg_cmp', {
      arg: 'unsigned int',
      op: 'int',
      datum_a: 'uint64_t',
      datum_b: 'uint64_t',
    });
    return {
      init: library.func('void *seccomp_init(uint32_t action)'),
      release: library.func('void seccomp_release(void *ctx)'),
      setAttribute: library.func('int seccomp_attr_set(void *ctx, int attribute, uint32_t value)'),
      resolveArchitecture: library.func('uint32_t seccomp_arch_resolve_name(const char *name)'),
      addArchitecture: library.func('int seccomp_arch_add(void *ctx, uint32_t arch)'),
      resolveSyscall: library.func('int seccomp_syscall_resolve_name(const char *name)'),
      addRule: library.func(
        'int seccomp_rule_add_array(void *ctx, uint32_t action, int syscall, unsigned int count, scmp_arg_cmp *args)',
      ),
      exportFilter: library.func('int seccomp_export_bpf(void *ctx, int fd)'),
    };
  } catch {
    return undefined;
  }
}
