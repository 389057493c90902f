import type { Architecture } from './architecture.ts';

/** An npm package that the built programs load, and which of its files they need. */
export interface NativePackage {
  readonly name: string;
  readonly needs: RegExp;
}

const LICENSE = 'licen[cs]e[^/]*';
const files = (...patterns: readonly string[]): RegExp =>
  new RegExp(`^(?:package\\.json|${LICENSE}|${patterns.join('|')})$`, 'i');

/** Omits sources, documentation and binaries for other platforms. */
export function nativePackages({ npm }: Architecture): readonly NativePackage[] {
  return [
    { name: 'koffi', needs: files('index\\.c?js', 'src/koffi/(?:in[^/]+|src/static)\\.c?js') },
    { name: `@koromix/koffi-linux-${npm}`, needs: files('index\\.js', `linux_${npm}/koffi\\.node`) },
    { name: '@node-rs/argon2', needs: files('index\\.js') },
    { name: `@node-rs/argon2-linux-${npm}-gnu`, needs: files('[^/]+\\.node') },
  ];
}
