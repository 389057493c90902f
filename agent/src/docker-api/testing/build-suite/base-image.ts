import { readFileSync } from 'node:fs';

import { platformFromNodeArch } from '@skep/oci';
import { buildTar, type ImageFile } from '@skep/oci/testing';

import { sha256 } from './image-summary.ts';

export const HOST_ARCHITECTURE = platformFromNodeArch(process.arch).architecture;

const COMMANDS =
  `sh awk cat chmod chown cp cut echo env false find grep hostname id ln ls mkdir mkfifo mknod mv readlink
  rm rmdir sed sleep sort stat touch tr true truncate wc wget`.split(/\s+/);

const SYSTEM: readonly ImageFile[] = [
  ...['bin', 'dev', 'etc', 'home', 'proc', 'root', 'run', 'sys', 'var', 'var/lib'].map((path): ImageFile => ({
    path,
    type: 'directory',
  })),
  { path: 'tmp', type: 'directory', mode: 0o1777 },
  { path: 'var/lib/old', type: 'file', content: 'old' },
  { path: 'var/run', type: 'symlink', linkPath: '/run' },
  {
    path: 'etc/passwd',
    type: 'file',
    content: 'root:x:0:0::/root:/bin/sh\napp:x:1000:1001::/home/app:/bin/sh\n',
  },
  { path: 'etc/group', type: 'file', content: 'root:x:0:\napp:x:1001:\nstaff:x:50:app\n' },
];

const WITHOUT_SHELL = buildTar(SYSTEM);
const WITH_SHELL = buildTar([
  ...SYSTEM,
  { path: 'bin/busybox', type: 'file', mode: 0o755, content: readFileSync('/bin/busybox') },
  ...COMMANDS.map((name): ImageFile => ({ path: `bin/${name}`, type: 'symlink', linkPath: 'busybox' })),
]);

/** Returns a base image for `docker load`. Its top layer contains its name, so no two cases share cached steps. */
export function baseImage(name: string, hasShell: boolean): { archive: Buffer; layers: readonly Buffer[] } {
  const layers = [
    hasShell ? WITH_SHELL : WITHOUT_SHELL,
    buildTar([{ path: '.case', type: 'file', content: name }]),
  ];
  const created = '2000-01-01T00:00:00Z';
  const config = {
    created,
    architecture: HOST_ARCHITECTURE,
    os: 'linux',
    config: { Env: ['PATH=/bin'], Cmd: ['sh'] },
    rootfs: { type: 'layers', diff_ids: layers.map((layer) => `sha256:${sha256(layer)}`) },
    history: layers.map(() => ({ created, created_by: 'base' })),
  };
  const files = layers.map((content, index): ImageFile => ({ path: `${index}.tar`, type: 'file', content }));
  const manifest = {
    Config: 'config.json',
    RepoTags: [`${name}:latest`],
    Layers: files.map(({ path }) => path),
  };
  const archive = buildTar([
    ...files,
    { path: 'config.json', type: 'file', content: JSON.stringify(config) },
    { path: 'manifest.json', type: 'file', content: JSON.stringify([manifest]) },
  ]);
  return { archive, layers };
}
